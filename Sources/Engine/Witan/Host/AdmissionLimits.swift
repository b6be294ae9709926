/// The limits on a call's way from its client to its result.
/// `Documentation/Reference/Admission.md` follows that way.
package struct AdmissionLimits: Hashable, Sendable {
  // MARK: Time

  /// Once a sender's oldest call has waited this long, its new ones are refused as busy. That is
  /// longer than a burst needs, and well below a caller's time-out.
  package static let longWait = Micros.seconds(1)
  /// Its calls that have waited this long are refused, too. A sudden overload can bring many
  /// seconds of work before the first call is late, and their callers wouldn't wait for it.
  package static let longestWait = longWait * 2
  /// A sender that hasn't been served loses its calls only while more addresses than this wait, and
  /// after as many blocks of late calls. So a few flooders can't displace it, however long their
  /// blocks take.
  static let crowd = 8
  /// The execution for which a leader proposes work in advance, beyond the time of an agreement.
  /// It covers the variation between blocks, and every new call waits for it.
  static let lead = Micros.milliseconds(50)

  // MARK: Clients

  /// A client sends no call that has less time left, unless that is still half of its time-out.
  /// The call may have to wait this long at the members.
  static let leastTimeLeft = longestWait + longWait
  /// A client puts no more calls into a request than end in this time, because others wait for it.
  static let requestTime = longWait / 2
  /// The calls in a client's first request, when it doesn't know yet how long they take.
  static let firstCalls = 16
  /// The first pause after a refusal. It doubles up to the longest wait.
  static let firstBackoff = longWait

  /// A client's shared requests halve when members have no room for one, but not below this size,
  /// by which they grow again. A member has room for one of each connection.
  static let smallRequestBytes = 8 << 10

  /// The requests in flight over one set of connections: two full blocks by default. More would
  /// only wait at the members.
  package static func bytesInFlight(under parameters: Parameters) -> Int {
    parameters.queueBytes / 8
  }

  // MARK: Frames

  /// The memory for a frame besides its bytes.
  package static let frameOverhead = 128
  /// The frames of all clients: as many as one core checks in about a long wait.
  static let clientFrames = 16_384
  /// The signatures that the replica's own thread checks before it takes new events. Waking another
  /// thread takes longer than a few of them.
  static let ownSignatures = 64
  /// The signatures that another thread gets in advance: enough that it doesn't run out of work.
  static let signaturesPerThread = 64
  /// The bytes in progress from which the members' frames wait, or those of the clients.
  static let checkedBytes = 2 << 20

  /// The longest frame of a correct replica: a block or a window of locks, with their certificates.
  /// A manifest with the changes of the largest networks always fits, and so does the largest page.
  package let replicaFrameBytes: Int
  /// The frames of all replicas. Each has room for its longest frame, whatever the others send.
  package let replicaBytes: Int
  /// The longest valid frame of a client: the largest request, with a length for each operation, or
  /// the largest query.
  package let clientFrameBytes: Int
  /// The frames that clients have caused.
  package let clientBytes: Int

  package init(members: Int, parameters: Parameters) {
    let block = Int(parameters.blockByteLimit) + Int(parameters.blockRequestLimit) * 128
    let certificate = 66 * members + 1_024
    let locks = Int(min(parameters.window, UInt64(Bounds.slots)) + 2) * certificate
    replicaFrameBytes = min(max(2 << 20, block + certificate, locks), Bounds.frameBytes)
    // Replicas that aren't members share one more lane.
    replicaBytes = max(
      parameters.queueBytes, (members + 1) * (replicaFrameBytes + Self.frameOverhead))
    let request = Int(parameters.requestByteLimit) + 4 * Bounds.operations
    clientFrameBytes = max(request, Bounds.queryBytes) + 256
    clientBytes = parameters.queueBytes
  }

  // MARK: Requests

  /// The requests that wait at a replica: sixty-four full blocks of the default size.
  package static let requests = 16_384
  /// What all backups together forward at once: no more than a leader checks in a round.
  static let forwarded = (count: 256, bytes: 4 << 20)

  /// Room for the blocks in flight, and as many that wait.
  static func requestBytes(under parameters: Parameters) -> Int { 2 * parameters.queueBytes }

  // MARK: Queries

  /// The waiting queries: four of the largest size, or a burst of small ones.
  static let queries = (count: 4_096, bytes: 4 << 20)
  /// The queries in progress. Each answer may have a large proof.
  static let openQueries = 16
  /// Those of one address: enough to keep two threads busy. Others wait for them.
  static let openQueriesOfAddress = 4

  /// The senders whose traffic is counted: several times the usual number of connections.
  static let countedSenders = 8_192
}
