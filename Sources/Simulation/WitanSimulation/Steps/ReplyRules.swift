import Witan

/// The rules for a machine's replies, since its journal began.
struct ReplyRules: Sendable {
  /// The last block whose results it has sent.
  private(set) var repliedUpTo: SequenceNumber = 0
  /// The highest number of each client whose result it has sent, with its block.
  private var numbers: [PublicKey: (number: UInt64, sequence: SequenceNumber, at: Micros)] = [:]

  /// The rule that a reply breaks, or nil.
  func fault(of reply: Reply, afterExecuting executed: SequenceNumber) -> String? {
    // The replies to a checkpoint's block leave before the replica counts it as executed.
    reply.statement.sequence > executed.next
      ? "it replies from sessions that are newer than its state" : nil
  }

  /// Only probes show an old state. Other refusals may be those of a block that is executed again.
  /// Refusals are signed in batches, so replies of the same instant may overtake them.
  func faultOfProbe(answeredBy reply: Reply, at now: Micros) -> String? {
    guard reply.body.number == 0, reply.body.outcome != .refused(.notServing),
      let replied = numbers[reply.body.client], replied.at < now,
      reply.statement.sequence.next < replied.sequence, reply.body.lastNumber < replied.number
    else { return nil }
    return "it answers a probe from a state older than its earlier replies"
  }

  mutating func record(_ reply: Reply, at now: Micros) {
    guard case .result = reply.body.outcome, reply.statement.sequence >= repliedUpTo else { return }
    repliedUpTo = reply.statement.sequence
    numbers[reply.body.client] = (reply.body.number, repliedUpTo, now)
  }
}
