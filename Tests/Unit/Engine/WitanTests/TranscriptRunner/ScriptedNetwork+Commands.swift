import WitanCrypto

@testable import Witan

/// The commands of transcripts.
///
/// | command | effect |
/// | --- | --- |
/// | `network 4 window=8 checkpoint=4 …` | starts a network; must be the first command |
/// | `watch messages reports`, `watch all` | shows only these effects from now on |
/// | `quietly <command>` | runs a command without showing its effects |
/// | `request c1 1 "put k v" to r0` | delivers a client's request; `expires=9` |
/// | `query c1 1 "k" fast to r1` | delivers a client's query; `since=4 knows=1` to certify |
/// | `order 4 [but …]` | delivers requests to all and has them ordered |
/// | `flood c1 600 of 65536 to r1` | delivers many large requests |
/// | `deliver all [but …]`, `deliver r0->r1 prepare` | delivers messages |
/// | `drop …`, `replay …`, `spoil …` | loses, repeats or changes messages |
/// | `cut r3`, `mend r3` | loses all messages to and from a replica, until `mend` |
/// | `wait 2s`, `fire r1 progress` | moves the time; fires a timer when it is due |
/// | `suspect r1` | has a replica suspect its leader |
/// | `hold verdicts r2`, `release r2` | delays the answers of an application |
/// | `verdict r2 B1 invalid "bad"` | gives an application's verdict |
/// | `decline r0 c1#1` | has an application decline a request |
/// | `crash r1 [after 3 effects]`, `restart r1` | stops and restarts a replica; `key=1` |
/// | `corrupt r2` | changes an application's state |
/// | `sign …`, `block …`, `forge …` | make requests, blocks and forged messages: see `Forge` |
/// | `show r1` | shows a replica's state |
extension ScriptedNetwork {
  static func begin(_ words: inout Words) throws -> ScriptedNetwork {
    try words.expect("network")
    let count = Int(try Words.count(try words.take("the number of members")))
    var parameters = Parameters.withoutDelays
    parameters.window = try words.option("window").map(Words.count) ?? 8
    parameters.checkpointInterval = try words.option("checkpoint").map(Words.count) ?? 4
    parameters.epochLength = try words.option("epoch").map(Words.count) ?? 0
    parameters.sessionHorizon = try words.option("horizon").map(Words.count) ?? 1_000
    parameters.sessionLimit = UInt32(try words.option("sessions").map(Words.count) ?? 16)
    parameters.blockRequestLimit = UInt32(try words.option("requests").map(Words.count) ?? 4)
    parameters.requestByteLimit = UInt32(try words.option("bytes").map(Words.count) ?? 4_096)
    parameters.batchDelay = Duration(try words.option("batch").map(Words.span) ?? 0)
    let weights = try words.option("weights")?.split(separator: ",")
      .map { VotingPower(try Words.count(String($0))) }
    let outsiders = Int(try words.option("outsiders").map(Words.count) ?? 0)
    let powers = weights ?? Array(repeating: 1, count: count)
    guard powers.count == count else { throw CommandError("expected \(count) weights") }
    return try ScriptedNetwork(powers: powers, outsiders: outsiders, parameters: parameters)
  }

  mutating func run(_ words: inout Words) throws {
    let command = try words.take("a command")
    switch command {
    case "quietly":
      let before = output
      try run(&words)
      let broken = output.dropFirst(before.count).filter { $0.contains("BROKEN") }
      output = before + broken
    case "watch": try watch(&words)
    case "request": try request(&words)
    case "query": try query(&words)
    case "order": try order(&words)
    case "flood": try flood(&words)
    case "deliver": try deliver(&words)
    case "drop": try drop(&words)
    case "replay": try replay(&words)
    case "spoil": try spoil(&words)
    case "cut", "mend":
      for id in try words.replicas() {
        let index = try index(of: id)
        if command == "cut" { isolated.insert(index) } else { isolated.remove(index) }
      }
    case "wait": cluster.now = cluster.now + (try Words.span(try words.take("a span of time")))
    case "fire": try fire(&words)
    case "suspect":
      for id in try words.replicas() {
        let index = try index(of: id)
        begin("\(id) has waited for long") {
          $0.act(at: index) { $0.suspectLeader(at: index) }
        }
      }
    case "crash":
      let id = try words.replica()
      let index = try index(of: id)
      if words.takes("after") {
        let count = try Words.count(try words.take("a number of effects"))
        try words.expect("effects")
        cluster.nodes[index].actionsLeft = Int(count)
      } else {
        cluster.crash(index)
        output.append("\(id) dies")
      }
    case "restart":
      let id = try words.replica()
      let version = try words.option("key").map(Words.count)
      try restart(id, signer: version.map { signer(of: id, version: $0) })
    case "corrupt": try corrupt(try words.replica())
    case "show": try show(&words)
    case "sign": try sign(&words)
    case "block": try makeBlock(&words)
    case "forge": try forge(&words)
    default: try runApplication(command, &words)
    }
    try words.finish()
  }

  /// The commands about applications.
  private mutating func runApplication(_ command: String, _ words: inout Words) throws {
    switch command {
    case "hold":
      let all = Self.holdable.keys.sorted().joined(separator: ", ")
      let word = try words.take("one of \(all)")
      guard let kind = Self.holdable[word] else {
        throw CommandError("expected one of \(all), found \(word)")
      }
      for id in try words.replicas() { held[try index(of: id), default: []].insert(kind) }
    case "release":
      for id in try words.replicas() { release(try index(of: id)) }
    case "verdict":
      let index = try index(of: try words.replica())
      let name = try words.take("a block")
      let verdict = try verdict(&words)
      guard let digest = names.digests[name] else {
        throw CommandError("expected a block that was seen, found \(name)")
      }
      cluster.withheld.removeAll { node, question in
        guard node == index, case .validate(let block) = question else { return false }
        return block.digest == digest
      }
      let text = verdict == .valid ? "valid" : "invalid"
      begin("\(cluster.nodes[index].id) finds \(name) \(text)") {
        $0.handle(.response(.validated(digest, verdict)), at: index)
      }
    case "decline":
      let index = try index(of: try words.replica())
      let name = try words.take("a request")
      guard let request = names.requests[name] else {
        throw CommandError("expected a request that was seen, found \(name)")
      }
      begin("\(cluster.nodes[index].id) declines \(name)") {
        $0.handle(.response(.declined(request.digest)), at: index)
      }
    default: throw CommandError("expected a command, found \(command)")
    }
  }

  private func verdict(_ words: inout Words) throws -> Verdict {
    switch try words.take("valid or invalid") {
    case "valid": return .valid
    case "invalid": return .invalid(InvalidBlockError(try words.take("a reason")))
    case let other: throw CommandError("expected valid or invalid, found \(other)")
    }
  }

  private mutating func watch(_ words: inout Words) throws {
    if words.takes("all") {
      watched = Set(EffectKind.allCases)
      return
    }
    let all = EffectKind.allCases.map(\.rawValue).joined(separator: ", ")
    watched = []
    for word in words.takeAll() {
      guard let kind = EffectKind(rawValue: word) else {
        throw CommandError("expected all, or some of \(all), found \(word)")
      }
      watched.insert(kind)
    }
  }

  private mutating func fire(_ words: inout Words) throws {
    let index = try index(of: try words.replica())
    let word = try words.take("a timer")
    guard let timer = Timer.allCases.first(where: { "\($0)" == word }) else {
      let all = Timer.allCases.map { "\($0)" }.joined(separator: ", ")
      throw CommandError("expected a timer out of \(all), found \(word)")
    }
    let id = cluster.nodes[index].id
    guard let due = cluster.due(timer, at: index) else {
      throw CommandError("expected a \(timer) timer to run at \(id); these do: \(running(index))")
    }
    let time = max(cluster.now, due)
    begin("\(id) fires \(timer) at \(time)") { $0.fire(timer, at: index) }
  }

  private func running(_ index: Int) -> String {
    let timers = cluster[index].timers
    return Timer.allCases.filter { timers[$0] != nil }.map { "\($0)" }.joined(separator: ", ")
  }

  // MARK: Replica states

  private mutating func show(_ words: inout Words) throws {
    for id in try words.replicas() {
      let index = try index(of: id)
      let replica = cluster[index]
      let phase = replica.phase == .active ? "active" : "changing view"
      let notation = notation
      let stable = notation.stable(replica.stable)
      output.append(
        "\(id) \(cluster.nodes[index].isUp ? "is" : "was") in e\(replica.epoch) v\(replica.view), "
          + "\(phase), "
          + "led by \(replica.currentLeader); executed n\(replica.executed), stable \(stable), "
          + "\(cluster.nodes[index].host.waitingRequests) waiting")
      for raw in replica.window.sequences {
        let slot = replica.window[SequenceNumber(raw)]
        if let line = show(slot, notation) { output.append(line) }
      }
      let timers = Timer.allCases.compactMap { timer in
        replica.timers[timer].map { "\(timer) at \($0)" }
      }
      output.append("  \("timers".padding(to: 11)) \(timers.joined(separator: ", "))")
    }
  }

  private func show(_ slot: Slot, _ notation: Notation) -> String? {
    var parts: [String] = []
    if let proposal = slot.proposal {
      parts.append("proposed \(names.name(of: proposal.header.digest)) (\(proposal.state))")
    }
    for (name, tally) in [("prepares", slot.prepares), ("commits", slot.commits)]
    where !tally.seats.isEmpty {
      let votes = tally.seats.map { seat in
        "r\(seat.index):\(tally.vote(of: seat).map { names.name(of: $0.digest) } ?? "?")"
      }
      parts.append("\(name) \(votes.joined(separator: " "))")
    }
    if slot.isPrepared { parts.append("prepared") }
    if let lock = slot.lock { parts.append("locked \(names.name(of: lock))") }
    if slot.isDecided { parts.append("decided") }
    guard !parts.isEmpty else { return nil }
    return "  \("n\(slot.sequence)".padding(to: 11)) \(parts.joined(separator: ", "))"
  }
}
