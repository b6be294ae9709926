/// Limits the bytes that several clients have in flight over the same connections. Their further
/// calls wait at home, where they share requests, and can still be cancelled.
///
/// Like TCP's window, it halves when the members are busy, and grows with each other request.
package struct SendWindow<Client: Hashable & Sendable>: Sendable {
  private var inFlight: [Client: Int] = [:]
  private var bytes = 0
  private var limit = Int.max
  private var refused: Set<Client> = []
  private var order: ArraySlice<Client> = []
  private var waiting: Set<Client> = []

  package init() {}

  /// The value for `ClientEngine.isHeldBack`, unless `next()` has returned that client.
  package var isFull: Bool { bytes >= limit || !waiting.isEmpty }

  /// Call this after each event of a client.
  package mutating func update(_ client: Client, with engine: borrowing ClientEngine) {
    let size = engine.bytesInFlight
    limit = min(limit, AdmissionLimits.bytesInFlight(under: engine.session.parameters))
    if !engine.session.isCongested {
      if refused.remove(client) == nil, size == 0 { limit += (inFlight[client] ?? 0) / 8 }
    } else if refused.insert(client).inserted {
      limit = min(limit, bytes / 2 + 1)
    }
    bytes += size - (inFlight[client] ?? 0)
    inFlight[client] = size > 0 ? size : nil
    if engine.isHeldBack, engine.needsRoom, waiting.insert(client).inserted { order.append(client) }
  }

  /// The client that may send now, after it was held back.
  package mutating func next() -> Client? {
    guard bytes < limit, let client = order.popFirst() else { return nil }
    return waiting.remove(client)
  }
}
