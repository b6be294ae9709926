/// The received frames that wait to be decoded and verified. They are served fairly, so that a
/// sender that floods the replica can't starve the others (F46).
///
/// ```
///   members' messages ────────────────────────────▶ FairQueue ─┐
///                                                              ├─▶ this thread, or another one
///   requests, queries, and what members pass on ──▶ FairQueue ─┘
/// ```
///
/// Frames aren't decoded while they wait, so a flood causes little work until its frames are
/// served. Each of the two queues has its own share of memory and of the threads, so that neither
/// holds up the other. Threads work in order of arrival, not fairly, and therefore get only a few
/// milliseconds of work in advance.
struct Inbox: Sendable {
  enum Lane: Hashable, Sendable {
    /// The protocol messages of one member. All replicas that aren't members share the lane nil.
    case replica(ReplicaID?)
    case requests(Sender)
    case queries(Sender)

    fileprivate var side: Int { if case .replica = self { 0 } else { 1 } }
  }

  /// What is known of a frame before its check.
  struct Label: Sendable {
    let source: FrameSource
    let sender: Sender
    let lane: Lane
    let bytes: Int
    /// The estimated work of verifying the frame, in units of one signature check.
    let cost: Int

    /// How much of a background thread's allowance the frame takes: its cost, up to a whole thread.
    fileprivate var load: Int { min(cost, AdmissionLimits.signaturesPerThread) }
    fileprivate var isVote: Bool { lane.side == 0 && bytes <= 2 + SignedStatement.encodedSize }
  }

  typealias WaitingFrame = (frame: [UInt8], label: Label)

  private struct Side: Sendable {
    var waiting = FairQueue<Lane, WaitingFrame>()
    /// The total load and size of this queue's frames that are being verified.
    var load = 0
    var bytes = 0
  }

  var threads = 1
  var clientPlaces = AdmissionLimits.clientFrames
  private var sides = [Side(), Side()]
  private var loads: [Lane: Int] = [:]
  private var ownSignaturesLeft = AdmissionLimits.ownSignatures
  /// The frames that are ready for background threads. Each `.checkInBackground` action takes
  /// `share` of them.
  private var gathered: ArraySlice<Unchecked> = []
  private var share = 1
  /// Whether a frame has ever been added. It stays false if the node verifies frames itself.
  private(set) var isUsed = false

  var bytes: Int { sides[0].waiting.size + sides[1].waiting.size }
  var isChecking: Bool { !loads.isEmpty }

  /// Queues a frame, and returns the labels of the frames that were dropped: the new frame if it is
  /// too long, or frames of the sender that holds the most if the queue is full.
  mutating func add(
    _ frame: [UInt8], from source: FrameSource, of sender: Sender, among members: Membership,
    within limits: AdmissionLimits
  ) -> [Label] {
    isUsed = true
    let label = Label(frame, from: source, of: sender, among: members)
    let side = label.lane.side
    let room = side == 0 ? limits.replicaBytes : limits.clientBytes
    guard frame.count <= (side == 0 ? limits.replicaFrameBytes : limits.clientFrameBytes) else {
      return [label]
    }
    let least = side == 0 ? 0 : room / clientPlaces
    let size = max(least, frame.count + AdmissionLimits.frameOverhead)
    sides[side].waiting.append((frame, label), of: label.lane, cost: label.cost, size: size)
    var dropped: [Label] = []
    while let evicted = sides[side].waiting.evict(beyond: room) { dropped.append(evicted.label) }
    return dropped
  }

  /// Returns the next action that verifies frames, or nil if none can start. The closure `verifier`
  /// returns nil for a frame that is no longer needed, which is then dropped unverified.
  mutating func next(verifier: ([UInt8], Label) -> Verifier?) -> HostAction? {
    while let (frame, label) = takeNextFrame(from: 0) ?? takeNextFrame(from: 1) {
      guard let verifier = verifier(frame, label) else { continue }
      if let action = beginCheck(Unchecked(frame: frame, label: label, verifier: verifier)) {
        return action
      }
    }
    guard !gathered.isEmpty else {
      ownSignaturesLeft = AdmissionLimits.ownSignatures
      return nil
    }
    let part = Array(gathered.prefix(share))
    gathered = part.count == gathered.count ? [] : gathered.dropFirst(share)
    return .checkInBackground(part)
  }

  mutating func recordCheckEnd(of label: Label) { addLoad(of: label, times: -1) }

  /// The next frame for which some thread has room.
  private mutating func takeNextFrame(from side: Int) -> WaitingFrame? {
    guard !sides[side].waiting.isEmpty else { return nil }
    let laneLimit = AdmissionLimits.signaturesPerThread * max(1, threads - 1)
    let hasRoom =
      sides[side].load < AdmissionLimits.signaturesPerThread * (threads + 1)
      && sides[side].bytes < AdmissionLimits.checkedBytes
    let hasOwnRoom = ownSignaturesLeft > 0
    guard hasRoom || hasOwnRoom else { return nil }
    return sides[side].waiting.next { [loads] lane, waiting in
      let load = loads[lane] ?? 0
      return hasRoom && load < laneLimit
        || hasOwnRoom && Self.isCheckedOnOwnThread(waiting.label, after: load)
    }
  }

  /// Whether the replica's own thread should verify a frame: a vote, or a small frame whose lane
  /// has no other check in progress. Verifying votes one by one saves work, because the votes that
  /// remain once a quorum is complete can be dropped unverified.
  private static func isCheckedOnOwnThread(_ label: Label, after load: Int) -> Bool {
    label.isVote || load == 0 && label.bytes < 4_096
  }

  /// Starts the check of a frame. Returns its action, or nil if the frame was added to `gathered`,
  /// to be handed to a background thread in a batch.
  private mutating func beginCheck(_ unchecked: Unchecked) -> HostAction? {
    let label = unchecked.label
    defer { addLoad(of: label, times: 1) }
    if ownSignaturesLeft > 0, Self.isCheckedOnOwnThread(label, after: loads[label.lane] ?? 0) {
      ownSignaturesLeft -= label.isVote ? 1 : 8 + label.bytes / 128
      return .check(unchecked)
    }
    // An expensive frame gets an action of its own. The results of a batch are reported together,
    // so the other frames in it would have to wait.
    if label.load == AdmissionLimits.signaturesPerThread { return .checkInBackground([unchecked]) }
    gathered.append(unchecked)
    share = min(16, (gathered.count + threads - 1) / threads)
    return nil
  }

  private mutating func addLoad(of label: Label, times: Int) {
    sides[label.lane.side].load += times * label.load
    sides[label.lane.side].bytes += times * label.bytes
    let load = loads[label.lane, default: 0] + times * label.load
    loads[label.lane] = load > 0 ? load : nil
  }
}

extension Inbox.Label {
  /// Decoding and hashing this many bytes takes about as long as a signature.
  private static let bytesPerSignature = 16 << 10

  fileprivate init(
    _ frame: [UInt8], from source: FrameSource, of sender: Sender, among members: Membership
  ) {
    let tag = frame.count > 1 ? frame[1] : 0
    let kind = tag == Message.compactTag ? .prePrepare : StatementKind(rawValue: tag)
    var signatures = 1
    switch source {
    case .client: lane = Call.isQuery(frame) ? .queries(sender) : .requests(sender)
    // Forwarded requests and statements that claims are proved are caused by clients. Queue them
    // with the clients' work, so that the member's votes don't wait behind them.
    case .replica where tag == Message.requestTag || kind == .endorsement: lane = .requests(sender)
    case .replica(let id):
      lane = .replica(members.seat(of: id) == nil ? nil : id)
      // Estimate the signatures from the frame's length, up to a limit for its kind. A decided
      // block needs at most one check per member, because its requests aren't verified.
      let most = kind == .chunk ? 1 : kind == .decision || kind == .feed ? members.count : 256
      signatures = min(most, max(1, frame.count / 128))
    }
    self.source = source
    self.sender = sender
    bytes = frame.count
    cost = signatures + frame.count / Self.bytesPerSignature
  }
}
