/// Decides in which order received frames are checked, and on which thread.
///
/// Waking two threads takes longer than a few signatures. And votes that are checked one after the other
/// reach their quorum before the last ones are checked. So the replica's thread checks small frames itself,
/// up to an allowance for each turn. A turn lasts until the host has no further action.
struct CheckingQueue: Sendable {
  /// The number of votes in the allowance. Other frames count as several.
  private static let allowance = 64
  /// Enough frames that no thread runs out of work during a turn.
  private static let framesPerThread = 64

  var threads = 1
  /// Created on first use: a node that checks frames itself needs none.
  private(set) var inbox: Inbox<[UInt8]>?
  private(set) var isUsed = false
  private var epoch: Epoch = 0
  /// The frames for other threads that this turn has gathered, and the number of them in each action.
  private var gathered: ArraySlice<Unchecked> = []
  private var share = 1
  /// The number of frames that the node is checking.
  private(set) var inProgress = 0
  private var allowanceLeft = Self.allowance

  mutating func add(_ frame: [UInt8], from source: Inbox<[UInt8]>.Source, to replica: inout Replica)
  {
    if !isUsed { inbox = Inbox(members: replica.members, parameters: replica.parameters) }
    isUsed = true
    _ = inbox?.add(frame, bytes: frame.count, from: source)
  }

  mutating func next(for replica: inout Replica) -> HostAction? {
    if epoch != replica.epoch { inbox?.beginEpoch(replica.members) }
    epoch = replica.epoch
    while inProgress + gathered.count < Self.framesPerThread * threads,
      let (frame, source) = inbox?.next()
    {
      let vote = SignedStatement(vote: frame)
      if let vote, replica.isRedundant(vote) { continue }
      let unchecked = Unchecked(frame: frame, source: source, verifier: replica.verifier)
      if allowanceLeft > 0, vote != nil || inProgress == 0 && frame.count < 4_096 {
        allowanceLeft -= vote != nil ? 1 : 8 + frame.count / 128
        inProgress += 1
        return .check(unchecked)
      }
      gathered.append(unchecked)
      share = min(16, (gathered.count + threads - 1) / threads)
    }
    guard !gathered.isEmpty else {
      allowanceLeft = Self.allowance
      return nil
    }
    let part = Array(gathered.prefix(share))
    gathered = part.count == gathered.count ? [] : gathered.dropFirst(share)
    inProgress += part.count
    return .checkInBackground(part)
  }

  mutating func finish(_ checked: Checked) {
    inProgress = max(0, inProgress - 1)
    if case .refused(let rejection, _, _) = checked.result {
      inbox?.charge(rejection, to: checked.source)
    }
  }
}
