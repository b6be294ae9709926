/// Records what a replica does, before the gate delays it. The simulator checks these outputs against
/// the specification.
package struct Tracer: Sendable {
  package enum Output: Sendable {
    case record(Journal.Record)
    case message(Message, to: ReplicaID?)
    /// The first step after each start.
    case restart
    /// The replica has taken a position.
    indirect case adopted(Position)
    /// The epoch and the window after an input, if either has changed.
    case stands(Epoch, low: SequenceNumber)
    /// The application has executed a block.
    indirect case executed(BlockHeader)
    /// The application's state was replaced by that after a block, or by its first one.
    case installed(lastBlock: Digest, SequenceNumber)
    /// A peer has offered the state at a sequence, with a valid certificate of this epoch.
    case offered(SequenceNumber, signedIn: Epoch)
    case fetches(SequenceNumber)
    /// The statement of a reply that contains a result.
    case reply(Statement)
    /// A fast read gets the present state.
    case fastRead(Epoch)
  }

  /// The outputs of a start are always recorded, because a simulator can ask for them only later.
  package var isOn = true
  package private(set) var outputs: [Output] = [.restart]
  private var place: (epoch: Epoch, low: SequenceNumber) = (0, 0)

  @inline(__always)
  mutating func record(_ output: @autoclosure () -> Output) {
    if isOn { outputs.append(output()) }
  }

  @inline(__always)
  mutating func record(epoch: Epoch, low: SequenceNumber) {
    guard isOn, place != (epoch, low) else { return }
    place = (epoch, low)
    outputs.append(.stands(epoch, low: low))
  }

  package mutating func takeOutputs() -> [Output] { exchange(&outputs, with: []) }
}
