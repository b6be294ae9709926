import Witan

/// For each client of a run, its position in the application's stream of events.
struct EventCursors: Sendable {
  private var cursors: [Int: EventCursor] = [:]
  /// The tags of the unfinished calls that ask for more events.
  private var open: Set<UInt64> = []

  subscript(client: Int) -> EventCursor { cursors[client] ?? .start }

  mutating func record(_ call: ClientCall, tag: UInt64) {
    if case .events = call.kind { open.insert(tag) }
  }

  mutating func record(_ call: FinishedCall) {
    guard open.remove(call.tag) != nil else { return }
    do {
      let batch: EventBatch<Never> = try call.result.get().value(or: Never.self)
      cursors[call.client] = batch.cursor
    } catch {
      if case AbortError.eventsLost(let oldest) = error { cursors[call.client] = oldest }
    }
  }
}
