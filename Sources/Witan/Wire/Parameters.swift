/// Settings that all replicas of a network share, as part of the genesis.
public struct Parameters: Hashable, Sendable, Canonical {
  /// A checkpoint follows each multiple of this, and each empty block.
  public var checkpointInterval: UInt64 = 64
  /// The number of sequences between the watermarks: at least two checkpoint intervals, so that one
  /// can become stable while the next is in progress.
  public var window: UInt64 = 128
  /// The members can change only at multiples of this, which is a multiple of the checkpoint
  /// interval. 0 means never.
  public var epochLength: UInt64 = 0
  /// The maximum number of requests in a block.
  public var blockRequestLimit: UInt32 = 256
  /// The maximum memory of a block's requests: the sum of their ``Request/footprint``s.
  public var blockByteLimit: UInt32 = 1 << 20
  /// The maximum ``Request/footprint``.
  public var requestByteLimit: UInt32 = 1 << 16
  /// The maximum size of a reply. Longer results are replaced by a refusal. An ``Application`` needs
  /// the default.
  public var replyByteLimit: UInt32 = 1 << 16
  /// The number of client sessions beyond which the one that was idle longest is evicted. Sessions
  /// that were used within two windows stay. Each 4 KiB of a result count as a further session.
  public var sessionLimit: UInt32 = 1 << 18
  /// The maximum number of sequences for which a request is valid.
  public var sessionHorizon: UInt64 = 1 << 16
  /// The view time-out until round trips are measured. A leader's turn is four times as long.
  public var viewTimeout: Micros = .seconds(2)
  /// The minimum view time-out.
  public var minimumViewTimeout: Micros = .milliseconds(200)
  /// The maximum view time-out, however slow the network is and however many views have failed.
  public var maximumViewTimeout: Micros = .seconds(120)
  /// The longest time that a leader gathers requests while its previous block is undecided. An idle
  /// network never waits.
  public var batchDelay: Micros = .milliseconds(20)
  /// The time after a write at which the leader adds an empty block, so that the write can be read with
  /// a proof, and its events are delivered. With 0, these wait for the checkpoint interval.
  public var certificationDelay: Micros = .milliseconds(250)

  /// The length of a leader's turn, unless the network is so slow that two time-outs are longer.
  public var turn: Micros { viewTimeout * 4 }

  /// The nominal size of the window: a full block in each slot.
  public var windowBytes: Int {
    Int(clamping: window.multipliedClamped(by: UInt64(blockByteLimit)))
  }

  public init() {}

  /// The defaults, but leaders propose each request at once, and nothing else. Blocks can then be counted.
  public static var withoutDelays: Parameters {
    var parameters = Parameters()
    (parameters.batchDelay, parameters.certificationDelay) = (0, 0)
    return parameters
  }

  func isCheckpoint(_ block: Block) -> Bool {
    block.header.height.rawValue.isMultiple(of: checkpointInterval) || block.requests.isEmpty
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(checkpointInterval)
    writer.write(window)
    writer.write(epochLength)
    writer.write(blockRequestLimit)
    writer.write(blockByteLimit)
    writer.write(requestByteLimit)
    writer.write(replyByteLimit)
    writer.write(sessionLimit)
    writer.write(sessionHorizon)
    writer.write(viewTimeout)
    writer.write(minimumViewTimeout)
    writer.write(maximumViewTimeout)
    writer.write(batchDelay)
    writer.write(certificationDelay)
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    checkpointInterval = try reader.readUInt64()
    window = try reader.readUInt64()
    epochLength = try reader.readUInt64()
    blockRequestLimit = try reader.readUInt32()
    blockByteLimit = try reader.readUInt32()
    requestByteLimit = try reader.readUInt32()
    replyByteLimit = try reader.readUInt32()
    sessionLimit = try reader.readUInt32()
    sessionHorizon = try reader.readUInt64()
    viewTimeout = try Micros(from: &reader)
    minimumViewTimeout = try Micros(from: &reader)
    maximumViewTimeout = try Micros(from: &reader)
    batchDelay = try Micros(from: &reader)
    certificationDelay = try Micros(from: &reader)
  }

  /// The reason why these parameters aren't valid, or nil.
  public var fault: ImpossibleGenesis? {
    let rules: [(Bool, ImpossibleGenesis.Rule)] = [
      ((1...65_536).contains(checkpointInterval), .checkpointInterval),
      (
        (2...65_536).contains(window) && window >= checkpointInterval.multipliedClamped(by: 2),
        .window
      ),
      (epochLength.isMultiple(of: max(1, checkpointInterval)), .epochLength),
      ((1...65_536).contains(blockRequestLimit), .blockRequestLimit),
      ((1...UInt32(Bounds.blockBytes)).contains(blockByteLimit), .blockByteLimit),
      (
        requestByteLimit >= Request.footprint(of: [[0]]) && requestByteLimit <= blockByteLimit,
        .requestByteLimit
      ),
      ((1...65_536).contains(replyByteLimit), .replyByteLimit),
      (sessionLimit > 0, .sessionLimit),
      (sessionHorizon >= window && sessionHorizon <= 1 << 40, .sessionHorizon),
      (
        minimumViewTimeout > 0 && minimumViewTimeout <= viewTimeout
          && viewTimeout <= maximumViewTimeout
          && maximumViewTimeout <= .seconds(86_400), .viewTimeout
      ),
      (batchDelay <= minimumViewTimeout, .batchDelay),
    ]
    return rules.first { !$0.0 }.map { .parameter($0.1) }
  }
}
