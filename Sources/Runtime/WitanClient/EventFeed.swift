import Witan

/// An application's certified events, in order and each once.
///
/// It waits through outages, and fetches only as fast as it is read. It ends by throwing:
/// `CancellationError`, or `Aborted.eventsLost` if the next events are no longer kept.
public struct EventFeed<Event: Codable & Sendable>: AsyncSequence, AsyncIteratorProtocol, Sendable {
  private var cursor: EventCursor
  private var fetched: ArraySlice<Emitted<Event>> = []
  private let fetch: @Sendable (EventCursor) async throws -> EventBatch<Event>?

  /// `fetch` returns nil if it should be called again later.
  package init(
    after cursor: EventCursor,
    fetch: @escaping @Sendable (EventCursor) async throws -> EventBatch<Event>?
  ) {
    self.cursor = cursor
    self.fetch = fetch
  }

  public func makeAsyncIterator() -> Self { self }

  public mutating func next() async throws -> Emitted<Event>? {
    try Task.checkCancellation()
    var pause = 25
    while fetched.isEmpty {
      if let batch = try await fetch(cursor), batch.cursor > cursor {
        fetched = batch.events[...]
        cursor = batch.cursor
      } else {
        pause = Swift.min(2 * pause, 250)
        try await Task.sleep(for: .milliseconds(pause))
      }
    }
    return fetched.removeFirst()
  }
}
