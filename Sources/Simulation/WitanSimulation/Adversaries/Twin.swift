import Witan

/// One of two machines that run the shipped replica with the same ID and key. Each talks to its own
/// part of the others: the first to the earlier half of the correct replicas, the second to the
/// later half, and each to the matching machines of other twins. Each follows the protocol, and yet
/// the two equivocate together (*Twins*, OPODIS '20).
struct Twin: Adversary {
  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    let strangers = strangers(in: context)
    context.pass(message, to: audience.outside(strangers))
  }

  mutating func receives(_ message: Message, _ context: inout AdversaryContext) -> Bool {
    if let sender = context.sender, context.otherSide.contains(sender) { return false }
    guard let signer = message.signed?.signer else { return true }
    return !strangers(in: context).contains(Int(signer.rawValue))
  }

  /// The replicas that its twin talks to.
  private func strangers(in context: AdversaryContext) -> NodeSet {
    let half = context.half
    guard context.isSecondTwin else { return half }
    let correct = context.members.members.map(\.id).filter { context.coalition.signers[$0] == nil }
    return NodeSet(correct.map { Int($0.rawValue) }.filter { !half.contains($0) })
  }
}
