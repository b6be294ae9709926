import Testing
import Witan
import WitanDraw

@testable import WitanGossip

/// Messages, announcements and requests.
struct GossipMessageTests {
  private let topic = LoneRouter.topic

  @Test func `a new message is delivered and forwarded to the mesh, but not to its sender`() throws
  {
    var lone = try LoneRouter(neighbours: 8)
    lone.message(1, from: 3)
    #expect(lone.delivered == [1])
    #expect(lone.sent.map(\.peer).sorted() == [1, 2, 4, 5, 6, 7, 8])
    lone.clear()
    lone.message(1, from: 4)
    #expect(lone.effects.isEmpty)
  }

  @Test func `a message without subscription is ignored`() throws {
    var lone = try LoneRouter(neighbours: 8, joined: false)
    lone.message(1, from: 3)
    #expect(lone.effects.isEmpty)
    lone.give(.subscribe(topic))
    lone.message(1, from: 99)
    #expect(lone.delivered.isEmpty)
  }

  @Test func `own messages go to all subscribers or to the mesh`() throws {
    for (isFlooding, count) in [(true, 20), (false, 8)] {
      var lone = try LoneRouter(neighbours: 20) { $0.floodPublish = isFlooding }
      lone.give(.publish(topic, 1, 0))
      #expect(lone.sent.count == count)
      lone.clear()
      lone.message(1, from: 1)
      lone.give(.publish(topic, 1, 0))
      #expect(lone.effects.isEmpty)
    }
  }

  @Test func `own messages without subscription go to a stable fanout of D`() throws {
    var lone = try LoneRouter(neighbours: 20, joined: false) { $0.floodPublish = false }
    lone.give(.publish(topic, 1, 0))
    let first = lone.sent.map(\.peer)
    #expect(first.count == 8)
    lone.clear()
    lone.heartbeats(30)
    lone.give(.publish(topic, 2, 0))
    #expect(lone.sent.map(\.peer) == first)
    lone.heartbeats(62)
    lone.clear()
    lone.give(.publish(topic, 3, 0))
    #expect(lone.sent.count == 8)
    #expect(lone.sent.map(\.peer) != first)
  }

  @Test func `a message that awaits judgement is forwarded only after acceptance`() throws {
    for (judgement, copies) in [
      (LoneRouter.Router.ValidationResult.accept, 7), (.ignore, 0), (.reject, 0),
    ] {
      var lone = try LoneRouter(neighbours: 8) { $0.awaitsValidation = true }
      lone.message(1, from: 1)
      lone.message(1, from: 2)
      #expect(lone.delivered == [1])
      #expect(lone.sent.isEmpty)
      lone.give(.judged(1, judgement))
      lone.give(.judged(1, judgement))
      #expect(lone.sent.count == copies)
    }
  }

  @Test func `a neighbour is banned after three invalid messages`() throws {
    var lone = try LoneRouter(neighbours: 8) { $0.awaitsValidation = true }
    for id in 1...3 as ClosedRange<UInt64> {
      lone.message(MessageID(id), from: 1)
      lone.give(.judged(MessageID(id), .reject))
    }
    #expect(lone.closed == [1])
    lone.clear()
    lone.message(9, from: 1)
    lone.control(from: 1) { $0.graft = [topic] }
    #expect(lone.effects.isEmpty)
    // A reconnection doesn't end the ban.
    lone.give(.disconnected(1))
    lone.connect(1)
    #expect(lone.closed == [1])
  }

  @Test func `messages are announced outside the mesh and sent on request`() throws {
    var lone = try LoneRouter(neighbours: 40)
    lone.give(.publish(topic, 1, 0))
    lone.clear()
    lone.heartbeats(1)
    let heard = lone.controls.filter { $0.control.have == [.init(topic, [1])] }.map(\.peer)
    // A quarter of 32 is more than D_lazy.
    #expect(heard.count == 8)
    #expect(heard.allSatisfy { !lone.mesh.contains($0) })
    lone.clear()
    for _ in 0..<5 { lone.control(from: heard[0]) { $0.want = [1, 2] } }
    #expect(lone.sent.map(\.id) == [1, 1, 1])
    lone.heartbeats(3)
    lone.clear()
    lone.control(from: heard[1]) { $0.want = [1] }
    #expect(lone.sent.count == 1)
    lone.heartbeats(1)
    // Messages are announced for three heartbeats and kept for five.
    #expect(lone.controls.allSatisfy { $0.control.have.isEmpty })
    lone.clear()
    lone.control(from: heard[2]) { $0.want = [1] }
    #expect(lone.sent.isEmpty)
  }

  @Test func `new messages are requested within limits`() throws {
    var lone = try LoneRouter(neighbours: 8) { $0.maxHaveLength = 100 }
    lone.message(1, from: 2)
    lone.clear()
    lone.control(from: 1) { $0.have = [.init(topic, [1, 2, 3]), .init(99, [4])] }
    #expect(Set(lone.controls.first?.control.want ?? []) == [2, 3])
    lone.clear()
    for start in stride(from: 1_000, to: 100_000, by: 1_000) {
      lone.control(from: 1) {
        $0.have = [.init(topic, (start..<start + 999).map { MessageID(UInt64($0)) })]
      }
    }
    #expect(lone.controls.map(\.control.want.count) == [98])
    lone.clear()
    for id in 0..<50 as Range<UInt64> {
      lone.control(from: 2) { $0.have = [.init(topic, [MessageID(500 + id)])] }
    }
    #expect(lone.controls.count == 10)
    lone.heartbeats(1)
    lone.clear()
    lone.control(from: 1) { $0.have = [.init(topic, [700])] }
    #expect(lone.controls.count == 1)
  }

  @Test func `the requests of a neighbour per heartbeat are limited`() throws {
    var lone = try LoneRouter(neighbours: 8) { $0.maxHaveLength = 100 }
    for id in 1...50 as ClosedRange<UInt64> { lone.give(.publish(topic, MessageID(id), 0)) }
    lone.clear()
    for _ in 0..<3 { lone.control(from: 1) { $0.want = (1...50).map { MessageID($0) } } }
    #expect(lone.sent.count == 100)
  }

  @Test func `seen messages match a simple model`() {
    var seen = SeenMessages(salt: 5)
    var model: [MessageID] = []
    var draw = Draw(seed: 9)
    for step in 0..<2_000 as Range<UInt64> {
      let id = MessageID(draw.integer(in: 0...900))
      #expect((seen.find(id) != nil) == model.contains(id))
      if seen.find(id) == nil {
        seen.insert(
          .init(
            id: id, arrived: Micros(step), first: 0, window: 0, offset: 0, verdict: .accepted))
        model.append(id)
      }
      if let place = seen.find(id) { #expect(seen[place].id == id) }
      while model.count > 300 {
        model.removeFirst()
        if let oldest = model.first, let place = seen.find(oldest) {
          seen.removeAll(before: seen[place].arrived)
        }
      }
      #expect(seen.count == model.count)
    }
  }

  @Test func `the number of seen messages is limited`() {
    var seen = SeenMessages(salt: 5)
    for id in 0..<UInt64(SeenMessages.limit + 100) {
      seen.insert(
        .init(
          id: MessageID(id), arrived: 0, first: 0, window: 0, offset: 0, verdict: .accepted))
    }
    #expect(seen.count == SeenMessages.limit)
    #expect(seen.find(99) == nil)
    #expect(seen.find(100) != nil)
    #expect(MemoryLayout<SeenMessages.Entry>.stride == 32)
  }
}
