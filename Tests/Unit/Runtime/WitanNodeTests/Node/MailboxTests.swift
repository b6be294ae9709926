import Testing
import Witan

@testable import WitanNode
@testable import WitanSystem

struct MailboxTests {
  @Test func `a full mailbox drops frames, but never the end of a connection`() {
    let mailbox = Mailbox()
    mailbox.append([.frame(Array(repeating: 0, count: Mailbox.byteLimit), from: .client(1))])
    mailbox.append([.frame([1], from: .client(2)), .clientLeft(2)])
    let events = mailbox.take(until: 0).flatMap { event -> [TransportEvent] in
      if case .received(let events) = event { events } else { [] }
    }
    #expect(events.count == 2)
    #expect(events.contains { if case .clientLeft(2) = $0 { true } else { false } })
  }
}
