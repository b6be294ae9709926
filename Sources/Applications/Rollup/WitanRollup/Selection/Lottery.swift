import Witan

/// A verifiable draw among tickets, in which the lowest scores win.
///
/// A ticket's score depends only on the seed, its holder and its number. Each ticket therefore has
/// the same chance, whichever key holds it, and withdrawing a ticket changes no other score.
public struct Lottery: Sendable {
  private let prefix: SHA256
  private let size: Int
  private var best: [(score: Digest, holder: PublicKey)] = []

  /// Starts a draw of at most `size` tickets.
  public init(seed: Digest, size: Int) {
    var hash = SHA256()
    (Array("witan/1d".utf8) + seed.bytes).withUnsafeBytes { hash.update($0) }
    prefix = hash
    self.size = max(0, size)
  }

  /// Adds all tickets of a holder.
  public mutating func add(_ tickets: UInt8, of holder: PublicKey) {
    for ticket in 0..<tickets {
      var hash = prefix
      hash.update(holder)
      withUnsafeBytes(of: ticket) { hash.update($0) }
      let score = hash.finish()
      let index = best.lastIndex { $0.score < score }.map { $0 + 1 } ?? 0
      best.insert((score, holder), at: index)
      if best.count > size { best.removeLast() }
    }
  }

  /// The holder of each winning ticket, by ascending score.
  public var winners: [PublicKey] { best.map(\.holder) }
}
