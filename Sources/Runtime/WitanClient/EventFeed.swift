import Witan

/// An application's certified events, in order and each once.
///
/// It waits through outages, and fetches only as fast as it is read. It ends by throwing:
/// `CancellationError`, or `AbortError.eventsLost` if the next events are no longer kept.
public struct EventFeed<Event: Codable & Sendable>: AsyncSequence, AsyncIteratorProtocol, Sendable {
  private var cursor: EventCursor
  private var fetched: ArraySlice<Emitted<Event>> = []
  private let fetch: @Sendable (EventCursor) async throws -> EventBatch<Event>?

  /// `fetch` waits a while for events, and returns nil if there were none.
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

    while fetched.isEmpty {
      guard let batch = try await fetch(cursor) else { continue }
      fetched = batch.events[...]
      cursor = batch.cursor
    }
    return fetched.removeFirst()
  }
}
