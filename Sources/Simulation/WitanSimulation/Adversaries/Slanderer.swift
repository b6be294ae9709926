import Witan

/// An adversary that tries to have correct leaders skipped: its statuses list all others as unheard.
struct Slanderer: Adversary {
  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    guard case .status(let status) = message else { return context.pass(message, to: audience) }
    var body = status.body
    body.unheard = Array(context.others.prefix(StatusBody.unheardLimit))
    context.pass(context.reseal(status, body).map(Message.status) ?? message, to: audience)
  }
}
