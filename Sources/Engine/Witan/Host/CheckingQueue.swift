/// Decides in which order received frames are checked, and on which thread.
///
/// Waking two threads takes longer than a few signatures. And votes that are checked one after the
/// other reach their quorum before the last ones are checked. So the replica's thread checks small
/// frames itself, up to an allowance for each turn. A turn lasts until the host has no further
/// action.
///
/// The other threads work in order of arrival, so they get only a few milliseconds of work in
/// advance, and one sender can't occupy all of them. Everything else waits in the inbox, where
/// senders take turns.
struct CheckingQueue: Sendable {
  /// The number of votes in the allowance. Other frames count as several.
  private static let allowance = 64
  /// The size of a frame that needs no other thread, and of a vote, with their overhead in the
  /// inbox.
  private static let smallFrame = 4_096 + InboxRoom.overhead
  private static let voteFrame = 2 + SignedStatement.encodedSize + InboxRoom.overhead
  /// Enough signatures that a thread doesn't run out of work during a turn.
  static let signaturesPerThread = 64
  /// The signatures in progress from which a heavy sender waits. It pays for them only afterwards.
  private static let heavyLoad = 16
  /// The size of the frames in progress from which large ones wait, however many threads there are.
  static let byteLimit = 4 << 20

  var threads = 1
  /// Created on first use: a node that checks frames itself needs none.
  private(set) var inbox: Inbox<[UInt8]>?
  private(set) var isUsed = false
  private var epoch: Epoch = 0
  /// The frames for other threads that this turn has gathered, and the number of them in each
  /// action.
  private var gathered: ArraySlice<Unchecked> = []
  private var share = 1
  /// The load of the frames that are gathered or being checked: in all, and by sender.
  private(set) var inProgress = 0
  private var bytesInProgress = 0
  private var loads: [WorkAccount.Owner: Int] = [:]
  private var allowanceLeft = Self.allowance

  /// Returns false if the frame was dropped.
  mutating func add(
    _ frame: [UInt8], from source: FrameSource, on machine: UInt64?,
    to replica: inout Replica
  ) -> Bool {
    if !isUsed { inbox = Inbox(members: replica.members, parameters: replica.parameters) }
    isUsed = true
    return inbox?.add(frame, bytes: frame.count, from: source, on: machine) == nil
  }

  mutating func next(
    for replica: inout Replica, beside mempool: borrowing Mempool,
    charging accounts: inout WorkAccounts, at now: Micros
  ) -> HostAction? {
    if epoch != replica.epoch { inbox?.beginEpoch(replica.members) }
    epoch = replica.epoch
    while let (frame, source, owner) = take(&accounts, mempool.admittedBytes, at: now) {
      let vote = SignedStatement(vote: frame)
      if let vote, replica.isRedundant(vote) {
        // Otherwise a member whose votes always come last would seem to have stopped voting.
        accounts[owner].lastVote = replica.timeOfDay
        continue
      }
      if case .replica = source, vote == nil {
        if replica.isRedundant(proposal: frame) { continue }
        if frame.isRequest ? !accounts.mayForward(owner, at: now) : replica.isUnrequested(frame) {
          accounts.recordWaste(of: frame.count, from: owner)
          // Receiving it was work, too. Forwarded requests are caused by clients.
          if !frame.isRequest {
            accounts.charge(WorkAccounts.work(forBytes: frame.count), to: owner, at: now)
          }
          continue
        }
      }
      let unchecked = Unchecked(
        frame: frame, source: source, owner: owner, verifier: replica.verifier,
        work: Self.work(on: frame, from: source, among: replica.members.count))
      if source.isClient, loads[owner] == nil { accounts[owner].checkedSince = now }
      let isHeavy = accounts.isHeavy(owner, at: now)
      if let action = begin(unchecked, isVote: vote != nil, isHeavy: isHeavy) { return action }
    }
    guard !gathered.isEmpty else {
      allowanceLeft = Self.allowance
      return nil
    }
    let part = Array(gathered.prefix(share))
    gathered = part.count == gathered.count ? [] : gathered.dropFirst(share)
    return .checkInBackground(part)
  }

  /// The next frame of a sender that doesn't rest, and for which some thread has room.
  private mutating func take(
    _ accounts: inout WorkAccounts, _ backlogs: [WorkAccount.Owner: Int], at now: Micros
  ) -> Inbox<[UInt8]>.Taken? {
    guard inbox?.isEmpty == false else { return nil }
    let hasAllowance = allowanceLeft > 0
    let hasRoom =
      inProgress < Self.signaturesPerThread * (threads + 1) && bytesInProgress < Self.byteLimit
    let senderLimit = Self.signaturesPerThread * max(1, threads - 1)
    return inbox?.next { [loads] owner, size in
      if accounts.isResting(owner, at: now) { return false }
      if case .machine = owner, accounts.hasBacklog(owner, of: backlogs[owner] ?? 0, at: now) {
        return false
      }
      let load = loads[owner] ?? 0
      if accounts.isHeavy(owner, at: now) { return hasRoom && load < Self.heavyLoad }
      if case .replica = owner, hasAllowance, size == Self.voteFrame { return true }
      return hasRoom && load < senderLimit || hasAllowance && load == 0 && size < Self.smallFrame
    }
  }

  /// Returns the action for a frame, or gathers it. The replica's thread never checks for a heavy
  /// sender.
  private mutating func begin(_ unchecked: Unchecked, isVote: Bool, isHeavy: Bool) -> HostAction? {
    let size = unchecked.frame.count + InboxRoom.overhead
    let isAlone = loads[unchecked.owner] == nil
    inProgress += unchecked.load
    bytesInProgress += unchecked.frame.count
    loads[unchecked.owner, default: 0] += unchecked.load
    if allowanceLeft > 0, !isHeavy,
      isVote || size <= Self.voteFrame && !unchecked.source.isClient
        || isAlone && size < Self.smallFrame
    {
      allowanceLeft -= isVote ? 1 : 8 + unchecked.frame.count / 128
      return .check(unchecked)
    }
    // The frames of one action are reported together, and none should wait for this one.
    if unchecked.load == Self.signaturesPerThread { return .checkInBackground([unchecked]) }
    gathered.append(unchecked)
    share = min(16, (gathered.count + threads - 1) / threads)
    return nil
  }

  mutating func finish(_ checked: Checked) {
    inProgress = max(0, inProgress - checked.load)
    bytesInProgress = max(0, bytesInProgress - checked.bytes)
    let left = loads[checked.owner, default: 0] - checked.load
    loads[checked.owner] = left > 0 ? left : nil
    if case .refused(let rejection, _, _) = checked.result {
      inbox?.charge(rejection, to: checked.source)
    }
  }
}

extension [UInt8] {
  /// Whether this frame claims to be a request.
  var isRequest: Bool { count > 1 && self[1] == Message.requestTag }
}

extension FrameSource {
  fileprivate var isClient: Bool { if case .client = self { true } else { false } }
}

extension CheckingQueue {
  /// The work of a check, as far as the frame's kind and size show it. A client's frame has one
  /// signature. That of a replica may be full of them, up to those of a usual block.
  static func work(
    on frame: [UInt8], from source: FrameSource, among members: Int
  ) -> Micros {
    var signatures = 1
    if !source.isClient, frame.count > 1,
      let kind = frame[1] == Message.compactTag ? .prePrepare : StatementKind(rawValue: frame[1]),
      kind != .chunk
    {
      // The requests of a decided block aren't checked.
      signatures = min(
        kind == .decision || kind == .feed ? members : 256, max(1, frame.count / 128))
    }
    return WorkAccounts.signatureWork * UInt64(signatures)
      + WorkAccounts.work(forBytes: frame.count)
  }

  /// The part of a thread that a check occupies, in signatures.
  fileprivate static func load(of work: Micros) -> Int {
    min(signaturesPerThread, Int(work.rawValue / WorkAccounts.signatureWork.rawValue))
  }
}

extension Unchecked {
  fileprivate var load: Int { CheckingQueue.load(of: work) }
}

extension Checked {
  fileprivate var load: Int { CheckingQueue.load(of: work) }
}
