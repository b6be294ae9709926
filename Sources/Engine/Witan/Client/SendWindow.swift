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

  /// The client that has last checked the members, and the latest epoch that any client knows.
  private var check: (client: Client, at: Micros)?
  private var epoch: Epoch = 0

  package init() {}

  /// Call this before each event of a client, unless `next()` has returned that client.
  package func prepare(_ engine: inout ClientEngine, of client: Client) {
    engine.isHeldBack = bytes >= limit || !waiting.isEmpty
    // A client that is in an earlier epoch than the others has to ask for itself.
    let countsOthers = check?.client != client && engine.session.light.epoch >= epoch
    engine.recordCheckOfMembers(at: countsOthers ? check?.at : nil)
  }

  /// Call this after each event of a client.
  package mutating func update(_ client: Client, with engine: borrowing ClientEngine) {
    epoch = max(epoch, engine.session.light.epoch)
    if case let time = engine.session.membersCheckedAt, time > check?.at ?? 0 {
      check = (client, time)
    }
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
