import Witan
import WitanDraw
import WitanEvents
import WitanText

/// The syntax of a fault.
package struct FaultForm: Sendable {
  package let name: String
  /// An example of what follows the name.
  package let usage: String
  package let help: String
  let read: @Sendable (inout Words) throws(WitanError) -> Fault.Effect

  private init(
    _ name: String, _ usage: String, _ help: String,
    read: @escaping @Sendable (inout Words) throws(WitanError) -> Fault.Effect
  ) {
    self.name = name
    self.usage = usage
    self.help = help
    self.read = read
  }

  /// A fault whose only argument is a list of replicas.
  private static func onNodes(
    _ name: String, _ usage: String, _ help: String,
    effect: @escaping @Sendable (NodeSet) -> Fault.Effect
  ) -> FaultForm {
    FaultForm(name, usage, help) { (words) throws(WitanError) in effect(try words.nodes()) }
  }

  package static let all: [FaultForm] =
    others
    + Fault.Operation.allCases.map { operation in
      FaultForm.onNodes(operation.rawValue, "1,2", operation.help) { .operate(operation, $0) }
    }

  private static let others: [FaultForm] = [
    FaultForm("partition", "0,1 | 2,3", "messages between the groups are lost") {
      (words) throws(WitanError) in
      var groups = [try words.nodes()]
      while words.take("|") { groups.append(try words.nodes()) }
      return .partition(groups)
    },
    FaultForm("cut", "0,1 -> 2,3", "messages from the first group to the second are lost") {
      (words) throws(WitanError) in
      let (from, to) = try words.link()
      return .cut(from: from, to: to)
    },
    FaultForm("clog", "0,1 -> 2,3", "like cut, but messages are held until the fault ends") {
      (words) throws(WitanError) in
      let (from, to) = try words.link()
      return .clog(from: from, to: to)
    },
    FaultForm.onNodes(
      "swizzle", "0-3",
      "hold these replicas' messages, starting one replica at a time, then release them in another order"
    ) { .swizzle($0) },
    FaultForm(
      "link", "0 -> 1 latency fixed:1s loss 0.5", "change the latency or loss of these links"
    ) { (words) throws(WitanError) in
      let (from, to) = try words.link()
      return .link(from: from, to: to, try words.linkChange())
    },
    FaultForm("crash", "2, or: 2 after 7 actions", "crash; restart when the fault ends") {
      (words) throws(WitanError) in
      let nodes = try words.nodes()
      guard words.take("after") else { return .crash(nodes) }
      let count = try words.value(
        "the number of actions", as: ValueKind<Int>.integer(0...1_000_000))
      try words.expect("actions")
      return .crash(nodes, afterActions: count)
    },
    FaultForm.onNodes("pause", "1", "suspend these replicas until the fault ends") { .pause($0) },
    FaultForm("drift", "1 +200", "the replica's clock runs fast or slow, in parts per million") {
      (words) throws(WitanError) in
      let nodes = try words.nodes()
      let millionths = try words.value("a drift in millionths") { (text) throws(WitanError) in
        let limit = LocalClock.driftLimit
        return try Int64(
          parsing: text.hasPrefix("+") ? String(text.dropFirst()) : text, in: -limit...limit)
      }
      return .drift(nodes, millionths: millionths)
    },
    FaultForm("step", "1 +2s", "the replica's clock jumps; it jumps back if the fault ends") {
      (words) throws(WitanError) in
      let nodes = try words.nodes()
      let micros = try words.value("a duration with a sign") { (text) throws(WitanError) in
        try Int64(parsingStep: text)
      }
      return .step(nodes, micros: micros)
    },
    FaultForm.onNodes("full-disk", "1", "disk writes wait until the fault ends") { .fullDisk($0) },
    FaultForm("slow-disk", "1 5ms", "time that a disk sync takes") { (words) throws(WitanError) in
      let nodes = try words.nodes()
      return .slowDisk(nodes, try words.value("the duration of a sync", as: ValueKind.duration()))
    },
    FaultForm.onNodes("flip", "1", "flip a bit of the journal") { .flip($0) },
    FaultForm.onNodes("damage", "1", "damage pages of the stored state") { .damage($0) },
    FaultForm.onNodes("cut-clients", "1,2", "cut these replicas off from all clients") {
      .cutClients($0)
    },
    FaultForm("cancel", "", "withdraw pending changes of members and parameters") { _ in .cancel },
    FaultForm("ballots", "20", "random keys approve this many random network changes") {
      (words) throws(WitanError) in
      .ballots(try words.value("a number of approvals", as: ValueKind<Int>.integer(1...1_000)))
    },
    FaultForm(
      "lose", "prepare,commit at 0,1",
      "drop these kinds of message from correct replicas to 0 and 1; narrow it by adding from 2,3 or in view 1"
    ) { (words) throws(WitanError) in
      let kinds = try Tactic.kinds(&words)
      try words.expect("at")
      let receivers = try words.nodes()
      let senders = words.take("from") ? try words.nodes() : nil
      guard words.take("in") else { return .lose(kinds, at: receivers, from: senders) }
      try words.expect("view")
      let view = try words.value("a view", as: ValueKind<UInt64>.integer(0...UInt64.max))
      return .lose(kinds, at: receivers, from: senders, view: View(view))
    },
    FaultForm("restrict", "1", "serve only this many clients until the fault ends") {
      (words) throws(WitanError) in
      .restrict(
        clients: try words.value("a number of clients", as: ValueKind<Int>.integer(1...1_000)))
    },
    FaultForm("restart-clients", "", "restart all clients; they keep only their keys") { _ in
      .restartClients
    },
    FaultForm(
      "flood", "small-writes",
      "a hostile client floods all replicas with this kind of traffic, using a new key for each message; add through 1 to have that member forward it"
    ) {
      (words) throws(WitanError) in
      let flood = try words.value("a kind of flood", as: ValueKind<Flood>.oneOf())
      guard words.take("through") else { return .flood(flood) }
      return .flood(
        flood, through: try words.value("a replica", as: ValueKind<Int>.integer(0...100_000)))
    },
    FaultForm(
      "reconfigure", "0 1 2* 4:2",
      "request this new list of members; 2* gives replica 2 a new key, 4:2 gives replica 4 voting power 2"
    ) { (words) throws(WitanError) in
      var seats = [try words.seat()]
      while !words.isAtEnd { seats.append(try words.seat()) }
      return .reconfigure(seats)
    },
    FaultForm(
      "set", "revision 2",
      "change a network parameter (see witan network set --help); times are in microseconds"
    ) { (words) throws(WitanError) in
      let name = try words.value("a parameter") { (text) throws(WitanError) in
        if Parameters.fields.contains(where: { $0.name == text }) { return text }
        throw WitanError(
          "isn't one", remedy: "give \(Parameters.fields.map(\.name).listed(by: "or"))")
      }
      return .set(name, try words.value("a number", as: ValueKind<UInt64>.integer(0 ... .max)))
    },
  ]
}

extension Words {
  mutating func nodes() throws(WitanError) -> NodeSet {
    let start = self
    let nodes = try value("a list of replicas") { (text) throws(WitanError) in
      try NodeSet(parsing: text)
    }
    sizeOfLists += nodes.max() ?? 0
    guard sizeOfLists <= Scenario.listLimit else {
      throw start.error("the lists of replicas are too long together", remedy: "remove some")
    }
    return nodes
  }

  fileprivate mutating func link() throws(WitanError) -> (from: NodeSet, to: NodeSet) {
    let from = try nodes()
    try expect("->")
    return (from, try nodes())
  }

  fileprivate mutating func linkChange() throws(WitanError) -> Fault.LinkChange {
    var change = Fault.LinkChange()
    while !isAtEnd {
      if take("latency") {
        change.latency = try value("a distribution", as: ValueKind.distribution)
      } else if take("loss") {
        change.loss = try value("a probability", as: ValueKind.probability)
      } else {
        throw error(
          "\((peek ?? "").quoted) isn't a property of a link", remedy: "give latency or loss")
      }
    }
    guard change != Fault.LinkChange() else {
      throw error("the change of the link is missing", remedy: "give latency or loss")
    }
    return change
  }

  fileprivate mutating func seat() throws(WitanError) -> Fault.Effect.Seat {
    try value("a replica") { (text) throws(WitanError) in
      let hasNewKey = text.hasSuffix("*")
      let parts = text.dropLast(hasNewKey ? 1 : 0).split(
        separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
      let machine = try Int(parsing: String(parts[0]), in: 0...NodeSet.nodeLimit)
      guard parts.count == 2 else { return Fault.Effect.Seat(machine, hasNewKey: hasNewKey) }
      let weight = try UInt64(parsing: String(parts[1]), in: 1...1_000_000_000)
      return Fault.Effect.Seat(machine, weight: weight, hasNewKey: hasNewKey)
    }
  }
}

extension Int64 {
  /// Parses `+2s` or `-250ms`, in microseconds.
  fileprivate init(parsingStep text: String) throws(WitanError) {
    let isBack = text.hasPrefix("-")
    let span = try Micros.parse(isBack || text.hasPrefix("+") ? text.dropFirst() : text[...])
    self = isBack ? -Int64(span.rawValue) : Int64(span.rawValue)
  }
}

extension Fault: CustomStringConvertible {
  public var description: String {
    let span = TimeSpan(from: begins, until: ends, isMoment: isMomentary)
    return "\(span) \(effect)"
  }
}

extension Fault.Effect: CustomStringConvertible {
  public var description: String {
    switch self {
    case .partition(let groups):
      "partition \(groups.map(\.description).joined(separator: " | "))"
    case .cut(let from, let to): "cut \(from) -> \(to)"
    case .clog(let from, let to): "clog \(from) -> \(to)"
    case .swizzle(let nodes): "swizzle \(nodes)"
    case .link(let from, let to, let change): "link \(from) -> \(to)\(change)"
    case .crash(let nodes, let count):
      "crash \(nodes)\(count.map { " after \($0) actions" } ?? "")"
    case .pause(let nodes): "pause \(nodes)"
    case .drift(let nodes, let millionths):
      "drift \(nodes) \(millionths < 0 ? "" : "+")\(millionths)"
    case .step(let nodes, let micros):
      "step \(nodes) \(micros < 0 ? "-" : "+")\(Micros(micros.magnitude))"
    case .fullDisk(let nodes): "full-disk \(nodes)"
    case .slowDisk(let nodes, let span): "slow-disk \(nodes) \(span)"
    case .flip(let nodes): "flip \(nodes)"
    case .damage(let nodes): "damage \(nodes)"
    case .cutClients(let nodes): "cut-clients \(nodes)"
    case .cancel: "cancel"
    case .ballots(let count): "ballots \(count)"
    case .lose(let kinds, let nodes, let senders, let view):
      "lose \(kinds) at \(nodes)" + (senders.map { " from \($0)" } ?? "")
        + (view.map { " in view \($0)" } ?? "")
    case .restrict(let count): "restrict \(count)"
    case .restartClients: "restart-clients"
    case .flood(let flood, let member):
      "flood \(flood.rawValue)" + (member.map { " through \($0)" } ?? "")
    case .set(let name, let value): "set \(name) \(value)"
    case .operate(let operation, let nodes): "\(operation.rawValue) \(nodes)"
    case .reconfigure(let seats):
      "reconfigure "
        + seats.map {
          "\($0.machine)\($0.weight == 1 ? "" : ":\($0.weight)")\($0.hasNewKey ? "*" : "")"
        }
        .joined(separator: " ")
    }
  }
}

extension Fault.LinkChange: CustomStringConvertible {
  /// For example ` latency fixed:1s loss 0.5`.
  public var description: String {
    (latency.map { " latency \($0.optionText)" } ?? "")
      + (loss.map { " loss \($0.shortDescription)" } ?? "")
  }
}
