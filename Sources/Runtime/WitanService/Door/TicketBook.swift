import Witan
import WitanText

/// The tickets of one key. A ticket lets a caller repeat a call without running it twice.
///
/// Tickets are numbered, and cost no memory until they are used. The book keeps the latest
/// outcomes. When it forgets one, it no longer knows whether any ticket up to that number was used,
/// so none of them may begin a call. The same holds for the tickets of another book, such as the
/// one before a restart.
struct TicketBook<Outcome> {
  enum Status {
    case unused(number: UInt64)
    case used(Outcome)
    /// The ticket may have been used.
    case forgotten
  }

  private let name: String
  private let byteLimit: Int
  private var issued: UInt64 = 0
  private var forgotten: UInt64 = 0
  private var used: [UInt64: (call: Digest, outcome: Outcome)] = [:]
  /// The tickets whose calls have ended, oldest first.
  private var ended: ArraySlice<(number: UInt64, bytes: Int)> = []
  private var bytes = 0

  /// The memory of an outcome besides its text.
  private static var overhead: Int { 1_024 }

  /// No other book may ever have the same `name`.
  init(name: String, byteLimit: Int) {
    self.name = name
    self.byteLimit = byteLimit
  }

  mutating func issue() -> String {
    issued += 1
    return "\(name)-\(issued)"
  }

  /// Throws if the text is no ticket, or if the ticket was used for another call.
  func status(of ticket: String, for call: Digest) throws(RPCError) -> Status {
    let parts = ticket.split(separator: "-", omittingEmptySubsequences: false)
    guard parts.count == 2, let number = UInt64(parts[1]), parts[0] != name || number <= issued
    else { throw .parameters("this isn't a ticket; get one from app_getTickets") }
    guard parts[0] == name else { return .forgotten }
    guard let use = used[number] else {
      return number > forgotten ? .unused(number: number) : .forgotten
    }
    guard use.call == call else {
      throw .parameters("the ticket was used for another call; get a new one for each call")
    }
    return .used(use.outcome)
  }

  mutating func begin(_ number: UInt64, for call: Digest, outcome: Outcome) {
    used[number] = (call, outcome)
  }

  /// Records that a call has ended with an outcome of this size, and forgets the oldest outcomes.
  mutating func end(_ number: UInt64, bytes size: Int) {
    ended.append((number, size + Self.overhead))
    bytes += size + Self.overhead
    while bytes > byteLimit, let oldest = ended.popFirst() {
      bytes -= oldest.bytes
      used[oldest.number] = nil
      forgotten = max(forgotten, oldest.number)
    }
    // A slice keeps the storage of the elements that were removed from its front.
    if ended.startIndex > ended.count { ended = Array(ended)[...] }
  }

  /// Makes a ticket unused again, after its call was refused without being sent.
  mutating func release(_ number: UInt64) { used[number] = nil }
}
