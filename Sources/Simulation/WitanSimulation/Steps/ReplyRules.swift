import Witan

/// The rules for a machine's replies to clients. They hold across restarts, and start afresh only
/// if the machine loses its journal.
struct ReplyRules: Sendable {
  /// The last block from which the machine has sent a result.
  private(set) var repliedUpTo: SequenceNumber = 0
  /// For each client, the last request whose result the machine has sent: its serial, its block,
  /// and the time of the reply.
  private var numbers: [PublicKey: (number: UInt64, sequence: SequenceNumber, at: Micros)] = [:]

  /// The rule that a reply breaks, or nil.
  func problem(of reply: Reply, afterExecuting executed: SequenceNumber) -> String? {
    // Allow a reply to be one block ahead: the replies for a checkpoint's block are sent before the
    // replica counts that block as executed.
    reply.statement.sequence > executed.next
      ? "it replies from sessions that are newer than its state" : nil
  }

  /// Checks that a probe (a request with number 0, by which a client asks for its last request
  /// number) isn't answered from an older state than the machine's earlier replies.
  ///
  /// Other refusals aren't checked, because they may come from a block that is being executed
  /// again. Results sent at the same instant don't count as earlier, because refusals are signed in
  /// batches and can be overtaken.
  func problemOfProbe(answeredBy reply: Reply, at now: Micros) -> String? {
    guard reply.body.number == 0, reply.body.outcome != .refused(.notServing),
      let replied = numbers[reply.body.client], replied.at < now,
      reply.statement.sequence.next < replied.sequence, reply.body.lastNumber < replied.number
    else { return nil }
    return "it answers a probe from a state older than its earlier replies"
  }

  mutating func record(_ reply: Reply, at now: Micros) {
    guard case .result = reply.body.outcome, reply.statement.sequence >= repliedUpTo else { return }
    repliedUpTo = reply.statement.sequence
    numbers[reply.body.client] = (SessionName.serial(of: reply.body.number), repliedUpTo, now)
  }
}
