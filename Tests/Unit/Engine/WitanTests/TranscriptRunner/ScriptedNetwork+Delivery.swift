@testable import Witan

/// A choice of messages by link, kind, view and sequence.
struct Selector {
  var from: [ReplicaID]?
  var to: [ReplicaID]?
  var kinds: [String] = []
  var sequence: SequenceNumber?
  var view: View?

  static let kinds = StatementKind.allCases.map { Notation.word($0) } + ["request"]

  /// Parses words such as `r0->r1,r2 prepare n3`, up to the first that isn't part of a selector.
  init(_ words: inout Words) throws {
    while let word = words.next {
      if word.contains("->") {
        let ends = word.split(separator: ">", omittingEmptySubsequences: false)
        from = try Self.replicas(String(ends[0].dropLast()))
        to = try Self.replicas(String(ends[1]))
      } else if Self.kinds.contains(word) {
        kinds.append(word)
      } else if word.first == "n", let number = UInt64(word.dropFirst()) {
        sequence = SequenceNumber(number)
      } else if word.first == "v", let number = UInt64(word.dropFirst()) {
        view = View(number)
      } else {
        return
      }
      _ = try words.take("a word")
    }
  }

  private static func replicas(_ text: String) throws -> [ReplicaID]? {
    if text.isEmpty { return nil }
    var words = try Words(text)
    return try words.replicas()
  }

  func matches(_ envelope: ManualCluster.Envelope) -> Bool {
    let statement = envelope.message.signed?.statement
    if let from, !from.contains(envelope.from.replicaID) { return false }
    if let to, !to.contains(envelope.to.replicaID) { return false }
    if !kinds.isEmpty, !kinds.contains(Notation.kind(envelope.message)) { return false }
    if let sequence, statement?.sequence != sequence { return false }
    if let view, statement?.view != view { return false }
    return true
  }
}

extension ScriptedNetwork {
  /// Delivers a message as bytes, through the receiver's verifier.
  mutating func deliver(_ envelope: ManualCluster.Envelope) {
    names.add(envelope.message)
    deliver(
      frame: envelope.message.encoded, described: notation.message(envelope.message),
      as: envelope)
  }

  private mutating func deliver(
    frame: [UInt8], described: String, as envelope: ManualCluster.Envelope
  ) {
    let index = envelope.to
    guard cluster.nodes[index].isUp else { return }
    let link = "\(index.replicaID) <- \(envelope.from.replicaID)"
    begin("\(link.padding(to: 13)) \(described)") { network in
      do throws(MessageError) {
        let verified = try network.cluster[index].verifier.verify(frame: frame)
        network.handle(.message(verified), at: index)
      } catch {
        guard network.watched.contains(.reports) else { return }
        network.output.append("  \("verifier".padding(to: 11)) \(error)")
      }
    }
  }

  /// `deliver all [but <selector>]…` delivers until no message is left, and `deliver <selector>`
  /// only messages that are in flight now.
  mutating func deliver(_ words: inout Words) throws {
    if words.takes("all") {
      try deliverAll(but: try exclusions(&words))
      return
    }
    let selector = try Selector(&words)
    let excluded = try exclusions(&words)
    let isChosen = { (envelope: ManualCluster.Envelope) in
      selector.matches(envelope) && !excluded.contains { $0.matches(envelope) }
    }
    let chosen = cluster.inFlight.filter(isChosen)
    guard !chosen.isEmpty else { throw nothingMatches() }
    cluster.inFlight.removeAll(where: isChosen)
    for envelope in chosen { deliver(envelope) }
  }

  mutating func deliverAll(but excluded: [Selector]) throws {
    var delivered = 0
    while let next = cluster.inFlight.firstIndex(where: { envelope in
      !excluded.contains { $0.matches(envelope) }
    }) {
      deliver(cluster.inFlight.remove(at: next))
      delivered += 1
      if delivered > 20_000 { throw CommandError("the network never comes to rest") }
    }
  }

  func exclusions(_ words: inout Words) throws -> [Selector] {
    var excluded: [Selector] = []
    while words.takes("but") { excluded.append(try Selector(&words)) }
    return excluded
  }

  /// `drop all` or `drop <selector>`: loses messages in flight.
  mutating func drop(_ words: inout Words) throws {
    if words.takes("all") {
      cluster.inFlight = []
      return
    }
    let selector = try Selector(&words)
    guard cluster.inFlight.contains(where: { selector.matches($0) }) else { throw nothingMatches() }
    cluster.inFlight.removeAll { selector.matches($0) }
  }

  /// `replay <selector> [to r3]`: delivers the latest such message again, or to another replica.
  mutating func replay(_ words: inout Words) throws {
    let selector = try Selector(&words)
    let target = words.takes("to") ? try words.replica() : nil
    guard let envelope = history.last(where: { selector.matches($0) }) else {
      throw CommandError("expected a message that was sent; none was")
    }
    deliver(
      ManualCluster.Envelope(
        message: envelope.message, from: envelope.from,
        to: try target.map { try index(of: $0) } ?? envelope.to))
  }

  /// `spoil <selector>`: delivers a message with its last byte changed.
  mutating func spoil(_ words: inout Words) throws {
    let selector = try Selector(&words)
    guard let position = cluster.inFlight.firstIndex(where: { selector.matches($0) }) else {
      throw nothingMatches()
    }
    let envelope = cluster.inFlight.remove(at: position)
    var frame = envelope.message.encoded
    frame[frame.count - 1] ^= 1
    deliver(
      frame: frame, described: notation.message(envelope.message) + " (one bit changed)",
      as: envelope)
  }

  private func nothingMatches() -> CommandError {
    let notation = notation
    let list = cluster.inFlight.prefix(20).map { envelope in
      "\(envelope.from.replicaID)->\(envelope.to.replicaID) \(notation.message(envelope.message))"
    }
    return CommandError(
      "expected a message under way; there are:\n    " + list.joined(separator: "\n    "))
  }
}
