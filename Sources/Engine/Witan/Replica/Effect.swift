/// An instruction from a replica to its host. Large values are indirect, so that effects are small.
///
/// The host's `Gate` delays effects until the records that they may depend on are durable.
enum Effect: Sendable {
  /// Append to the journal. A block that it already contains is skipped.
  case persist(Journal.Record)
  /// Send to a member, or to all others.
  case send(Message, to: ReplicaID?)
  /// Ask the application to assemble or validate a block, or withdraw such a question.
  case ask(Question)
  /// A view began, or a state was installed. No request is proposed, except in the blocks that
  /// follow as `.proposed`.
  case beganView
  /// This view contains a block, so that its requests needn't be proposed again.
  case proposed(Block)
  /// These requests are no longer proposed, and wait again.
  case returned([Request])
  /// The application refused a block with only this request. Forget it: it may never be valid.
  case discard(Digest)
  /// Execute a decided block. The next one follows once this one's result is reported.
  case execute(Block)
  /// Read pages of the state for another replica.
  indirect case serve(ChunkTicket)
  /// Find the missing pages of this checkpoint's state. The present state stays in use.
  indirect case beginTransfer(CheckpointSummary)
  /// Store these pages of that state.
  case store([Page])
  /// All pages are stored. Replace the state.
  indirect case install(CheckpointSummary)
  /// The replica has taken this position. Only the simulator's checks use it.
  indirect case adopted(Position)
  /// An event for monitoring and slashing.
  case report(Report)
}

/// A reusable list of effects. The host empties it after each input.
struct Effects: Sendable {
  private(set) var list: [Effect] = []
  var hasReports = true
  /// The number of effects that were removed by `next`.
  private var taken = 0

  init() {}

  mutating func append(_ effect: Effect) { list.append(effect) }

  mutating func removeAll() { list.removeLast(list.count - taken) }

  /// Adds a report, if reports are wanted.
  @inline(__always)
  mutating func report(_ report: @autoclosure () -> Report) {
    if hasReports { list.append(.report(report())) }
  }

  /// Removes and returns the first effect without copying it. Empties the list after the last one.
  mutating func next() -> Effect? {
    guard taken < list.count else {
      // Cheaper than `removeAll`: most inputs have no effects, and few have many.
      while list.popLast() != nil {}
      taken = 0
      return nil
    }
    var effect = Effect.beganView
    swap(&effect, &list[taken])
    taken += 1
    return effect
  }
}
