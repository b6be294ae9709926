/// Settings that all replicas of a network share. The genesis has the first ones, and
/// ``NetworkChange/set(_:)`` changes them.
public struct Parameters: Hashable, Sendable, Canonical {
  /// A checkpoint follows each block whose height is a multiple of this. Checkpoints also follow
  /// each empty block, and large changes of the state.
  public var checkpointInterval: UInt64 = 64
  /// The number of sequences between the watermarks: at least two checkpoint intervals, so that one
  /// can become stable while the next is in progress.
  public var window: UInt64 = 128
  /// If this isn't 0, the application names the members, and a pending change of the network can
  /// take its next step at each block whose height is a multiple of this. It must be a multiple of
  /// the checkpoint interval.
  public var epochLength: UInt64 = 0
  /// The maximum number of requests in a block.
  public var blockRequestLimit: UInt32 = 256
  /// The maximum memory of a block's requests: the sum of their ``Request/footprint``s.
  public var blockByteLimit: UInt32 = 1 << 19
  /// The maximum ``Request/footprint``. A client sends one request at a time, so this also limits
  /// how many of its calls fit into a block.
  public var requestByteLimit: UInt32 = 1 << 18
  /// The number of client sessions (the records that prevent a request from running twice) beyond
  /// which the session that was idle longest is evicted. Sessions that were used within the last
  /// two windows stay. Each 4 KiB of a stored result count as a further session.
  public var sessionLimit: UInt32 = 1 << 18
  /// The maximum number of sequences for which a request is valid. The default lasts a day at 200
  /// blocks a second, which leaves time to sign a request offline.
  public var sessionHorizon: UInt64 = 1 << 24
  /// The view timeout until round trips are measured. A leader's turn, after which it is replaced
  /// even if it works well, is four times as long.
  public var viewTimeout: Duration = .seconds(2)
  /// The minimum view timeout.
  public var minimumViewTimeout: Duration = .milliseconds(200)
  /// The maximum view timeout, however slow the network is and however many views have failed.
  public var maximumViewTimeout: Duration = .seconds(120)
  /// The longest time for which a leader gathers requests into a batch while its previous block is
  /// undecided. In an idle network, the leader proposes without this delay.
  public var batchDelay: Duration = .milliseconds(20)
  /// The time after a write at which the leader adds an empty block, which causes a checkpoint. The
  /// write can then be read with a Merkle proof, and its events are delivered. With 0, both wait
  /// for the checkpoint interval, and a member that rejoins after losing its journal has to wait
  /// until clients cause enough blocks.
  public var certificationDelay: Duration = .milliseconds(250)
  /// The total size of an application's rows and alarms beyond which commands can't add to them.
  /// Each row or alarm counts in steps of 256 bytes. 0 means no limit.
  public var storageQuota: UInt64 = 0
  /// The revision of the application that is in effect.
  public var revision: UInt32 = 1
  /// The version of Witan's protocol that is in effect.
  public var protocolVersion: UInt32 = 1
  /// The maximum number of steps that the SMT solver may spend on a claim (a logical statement that
  /// a request asks to have proved). The claims of one request to a ``ReplicatedApplication`` share
  /// this budget.
  public var claimBudget: UInt32 = 10_000_000
  /// The maximum cost of a request, an alarm or a query. Each row that it reads or writes costs 1,
  /// plus 1 for each whole KiB and for each 32 items in it. So does each range, event and alarm.
  public var requestBudget: UInt32 = 10_000
  /// Once the requests of a block have cost this much in total, its remaining requests are skipped,
  /// and wait for a later block.
  public var blockBudget: UInt32 = 20_000
  /// If a block's requests have at least this size, the leader proposes only their digests. Backups
  /// receive the requests from the clients, but may have to wait for one, so it is faster to send a
  /// small block in full.
  public var digestThreshold: UInt32 = 4_096
  /// The number of written rows above which a checkpoint may store them as a delta: a small,
  /// separate tree that is merged into the rest of the state later. Deltas make writes to a large
  /// state several times cheaper, but make Merkle proofs longer.
  public var deltaThreshold: UInt32 = 256

  /// The latest version of the protocol that this library implements.
  public static let latestProtocolVersion: UInt32 = 1

  /// The time for which a member leads before the view changes, unless the network is so slow that
  /// two view timeouts are longer.
  public var turn: Duration { viewTimeout * 4 }

  /// The nominal size of the window in bytes: a full block for each sequence between the
  /// watermarks.
  public var windowBytes: Int {
    Int(clamping: window.multipliedClamped(by: UInt64(blockByteLimit)))
  }

  /// The most endorsements in a block: one of each member for each request, but no more than a
  /// backup can verify in about 50 ms. They don't count towards `blockByteLimit`, and those of one
  /// request always fit, so each admitted request fits into a block.
  package func endorsementLimit(among members: Int) -> Int {
    let requests = min(Int(blockRequestLimit), Int(blockByteLimit) / Request.footprint(of: [[0]]))
    return min(members * requests, max(members, 1_024))
  }

  /// The largest ``Block/footprint``.
  func largestBlockBytes(among members: Int) -> Int {
    Int(blockByteLimit) + endorsementLimit(among: members) * SignedStatement.footprint
  }

  /// How many sequences ahead a client sets the expiry of a new request. This is less than the
  /// session horizon, so that replicas that are a window behind accept the request, too. A long
  /// lifetime helps: the later a request expires, the more sessions can be evicted before it is
  /// refused as `Refusal.forgotten`.
  package var requestLifetime: UInt64 { sessionHorizon - min(window, sessionHorizon / 2) }

  public init() {}

  /// Raises `sessionHorizon` if necessary, so that `requestLifetime` is no shorter than with the
  /// earlier parameters. Replicas refuse a request without a session unless it expires after the
  /// requests of all evicted sessions. With a shorter lifetime, new requests could fail that test.
  mutating func keepLifetime(of earlier: Parameters) {
    guard requestLifetime < earlier.requestLifetime else { return }
    sessionHorizon = SequenceNumber(earlier.requestLifetime).advanced(by: window).rawValue
  }

  /// The default parameters, except that leaders propose each request at once, and add no empty
  /// blocks to certify writes. This makes the number of blocks predictable.
  public static var withoutDelays: Parameters {
    var parameters = Parameters()
    parameters.batchDelay = .zero
    parameters.certificationDelay = .zero
    return parameters
  }

  /// Whether a checkpoint follows this block, however little the state has changed. An empty block
  /// asks for a checkpoint, except on the way to the planned end of an epoch. That takes a whole
  /// window of them, and requests would have to wait for as many saves.
  func forcesCheckpoint(_ block: Block, plannedEnd: SequenceNumber) -> Bool {
    let height = block.header.height
    return height.rawValue.isMultiple(of: checkpointInterval)
      || block.requests.isEmpty && height >= plannedEnd
  }

  /// Once blocks have changed this many bytes of the state since the last checkpoint, an early
  /// checkpoint follows the next block. This bounds the changes, which stay in memory until a
  /// checkpoint saves them.
  package var checkpointBytes: Int { Int(blockBudget) * Meter.unitBytes }

  /// The most bytes that can change between two checkpoints. That is `checkpointBytes` plus two
  /// blocks: the block that reaches that limit, and the next one, which the checkpoint follows.
  /// Each block can exceed its budget by three request budgets: one for its last request, and two
  /// for its alarms.
  var largestCheckpointBytes: Int {
    checkpointBytes + 2 * (Int(blockBudget) + 3 * Int(requestBudget)) * Meter.unitBytes
  }

  /// The size of a queue of frames, records or requests: sixteen full blocks, within fixed limits.
  package var queueBytes: Int { min(max(16 * Int(blockByteLimit), 8 << 20), 32 << 20) }

  /// What a program with revision `own` of the application lacks to run under these parameters: a
  /// newer revision, or a newer version of the protocol. Nil if it lacks nothing.
  func missingSupport(ofRevision own: Int) -> OutdatedProgramError? {
    if revision > own { return .revision(Int(revision), own: own) }
    return protocolVersion > Self.latestProtocolVersion ? .protocolVersion(protocolVersion) : nil
  }

  public func encode(to writer: inout ByteWriter) {
    for field in Self.fields { writer.write(field.get(self)) }
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    for field in Self.fields where !field.set(&self, try reader.readUInt64()) {
      throw .invalid("parameter")
    }
  }

  /// The reason why these parameters aren't valid, or nil.
  public var validationError: GenesisError? {
    let rules: [(Bool, GenesisError.Rule)] = [
      ((1...65_536).contains(checkpointInterval), .checkpointInterval),
      (
        (2...65_536).contains(window) && window >= checkpointInterval.multipliedClamped(by: 2),
        .window
      ),
      (epochLength.isMultiple(of: max(1, checkpointInterval)), .epochLength),
      ((1...65_536).contains(blockRequestLimit), .blockRequestLimit),
      ((1...UInt32(Bounds.blockBytes)).contains(blockByteLimit), .blockByteLimit),
      (
        requestByteLimit >= Request.probeFootprint && requestByteLimit <= blockByteLimit,
        .requestByteLimit
      ),
      (sessionLimit > 0, .sessionLimit),
      (sessionHorizon >= window && sessionHorizon <= 1 << 40, .sessionHorizon),
      (
        minimumViewTimeout >= .microseconds(1) && minimumViewTimeout <= viewTimeout
          && viewTimeout <= maximumViewTimeout
          && maximumViewTimeout <= .seconds(86_400), .viewTimeout
      ),
      (batchDelay >= .zero && batchDelay <= minimumViewTimeout, .batchDelay),
      (revision > 0 && protocolVersion > 0, .revision),
      ([requestBudget, blockBudget].allSatisfy { $0 >= 4 && $0 <= 1_000_000 }, .budgets),
    ]
    return rules.first { !$0.0 }.map { .parameter($0.1) }
  }
}

extension Parameters {
  /// One parameter, with the name by which changes of the network and command-line options refer to
  /// it.
  public struct Field: Sendable {
    package enum Unit: Sendable { case count, bytes, microseconds }

    public let name: String
    package let unit: Unit
    public let get: @Sendable (Parameters) -> UInt64
    /// Returns false if the parameter's type can't hold the value.
    public let set: @Sendable (inout Parameters, UInt64) -> Bool

    fileprivate init<Value: FixedWidthInteger & UnsignedInteger & Sendable>(
      _ name: String, _ path: WritableKeyPath<Parameters, Value> & Sendable, _ unit: Unit = .count
    ) {
      self.name = name
      self.unit = unit
      get = { UInt64($0[keyPath: path]) }
      set = { parameters, value in
        parameters[keyPath: path] = Value(clamping: value)
        return value <= Value.max
      }
    }
  }

  /// All parameters, in the order of their encoding.
  public static let fields = [
    Field("checkpoint-interval", \.checkpointInterval), Field("window", \.window),
    Field("epoch-length", \.epochLength), Field("block-request-limit", \.blockRequestLimit),
    Field("block-byte-limit", \.blockByteLimit, .bytes),
    Field("request-byte-limit", \.requestByteLimit, .bytes),
    Field("session-limit", \.sessionLimit),
    Field("session-horizon", \.sessionHorizon),
    Field("view-timeout", \.viewTimeout.count, .microseconds),
    Field("minimum-view-timeout", \.minimumViewTimeout.count, .microseconds),
    Field("maximum-view-timeout", \.maximumViewTimeout.count, .microseconds),
    Field("batch-delay", \.batchDelay.count, .microseconds),
    Field("certification-delay", \.certificationDelay.count, .microseconds),
    Field("storage-quota", \.storageQuota, .bytes), Field("revision", \.revision),
    Field("protocol-version", \.protocolVersion),
    Field("claim-budget", \.claimBudget), Field("request-budget", \.requestBudget),
    Field("block-budget", \.blockBudget),
    Field("digest-threshold", \.digestThreshold, .bytes),
    Field("delta-threshold", \.deltaThreshold),
  ]
}

extension Duration {
  fileprivate var count: UInt64 {
    get { Micros(self).rawValue }
    set { self = .microseconds(newValue) }
  }
}

/// The network uses a revision of the application, or a version of the protocol, that this program
/// doesn't implement.
public enum OutdatedProgramError: Error, Hashable, Sendable, CustomStringConvertible {
  case revision(Int, own: Int)
  /// The state needs an earlier revision of the application, which this program no longer contains.
  case formerRevision(Int)
  case protocolVersion(UInt32)

  public var description: String {
    let remedy = "install a newer one, and start it with the same data"
    return switch self {
    case .revision(let needed, let own):
      "the network runs revision \(needed) of the application, and this program has revision \(own); \(remedy)"
    case .protocolVersion(let needed):
      "the network runs version \(needed) of the protocol, and this program has version \(Parameters.latestProtocolVersion); \(remedy)"
    case .formerRevision(let needed):
      "the state needs revision \(needed) of the application, which this program lacks; run one that still has it as its `former`"
    }
  }
}
