import WitanCrypto

@testable import Witan

/// The cluster that a transcript drives, and the text of what happens in it.
struct ScriptedNetwork {
  /// The questions that an application can leave open, by the words of `hold`.
  static let holdable: [String: Question.Kind] = [
    "verdicts": .validate, "executions": .execute, "assemblies": .assemble, "queries": .query,
  ]

  var cluster: ManualCluster
  var names: Nomenclature
  /// Every message that was ever sent.
  var history: [ManualCluster.Envelope]
  /// Replicas whose messages are lost, in both directions.
  var isolated: Set<Int> = []
  /// The questions that each application leaves open.
  var held: [Int: Set<Question.Kind>] = [:] {
    didSet {
      cluster.withholds = { [held] index, question in held[index]?.contains(question.kind) == true }
    }
  }
  var watched = Set(EffectKind.allCases)
  var output: [String] = []
  /// The number of requests that `order` has sent.
  var ordered = 0
  /// The timers as they were last shown, by replica.
  private var timers: [Int: [Timer: Micros]] = [:]
  private var order: [SequenceNumber: Digest] = [:]

  /// A network of these members and of `outsiders` machines that may become members later.
  init(powers: [VotingPower], outsiders: Int, parameters: Parameters) throws {
    cluster = try ManualCluster(
      powers: powers, observers: outsiders, parameters: parameters, name: "transcript", at: 0)
    names = Nomenclature(genesis: cluster.chain)
    history = cluster.inFlight
    for index in cluster.nodes.indices { show(at: index) }
    output = []
  }

  var notation: Notation { Notation(names: names, chain: cluster.chain) }

  func index(of id: ReplicaID) throws -> Int {
    let index = Int(id.rawValue)
    guard cluster.nodes.indices.contains(index) else {
      throw CommandError("expected one of r0…r\(cluster.nodes.count - 1), found \(id)")
    }
    return index
  }

  // MARK: Events

  /// Writes an event and its effects, or neither if no watched effect follows.
  mutating func begin(_ event: String, _ body: (inout Self) -> Void) {
    let line = output.count
    output.append(event)
    body(&self)
    let isSilent = output.count == line + 1 && watched.count < EffectKind.allCases.count
    if isSilent { output.removeLast() }
  }

  mutating func handle(_ event: HostEvent, at index: Int) {
    act(at: index) { $0.handle(event, at: index) }
  }

  /// Has something happen to a replica and shows the effects.
  mutating func act(at index: Int, _ body: (inout ManualCluster) -> Void) {
    let count = cluster.inFlight.count
    body(&cluster)
    let sent = cluster.inFlight[count...]
    history += sent
    cluster.inFlight.replaceSubrange(
      count..., with: sent.filter { !isolated.contains($0.from) && !isolated.contains($0.to) })
    show(at: index)
  }

  /// Starts a machine from its disk, or with another key.
  mutating func restart(_ id: ReplicaID, signer: Signer?) throws {
    let index = try index(of: id)
    if let signer { cluster.nodes[index].signer = signer }
    cluster.withheld.removeAll { $0.node == index }
    timers[index] = nil
    var restarted = cluster
    try restarted.restart(index)
    begin("\(id) restarts") { $0.act(at: index) { $0 = restarted } }
  }

  /// Changes a machine's application state without a request, as a faulty disk would.
  mutating func corrupt(_ id: ReplicaID) throws {
    let index = try index(of: id)
    var store = cluster.nodes[index].host.application
    try store.state.set([0xFF], to: [0xFF])
    cluster.replaceState(of: index, by: store, at: cluster[index].executed)
  }

  /// Has a machine's application answer the questions that it left open, in order.
  mutating func release(_ index: Int) {
    let questions = cluster.withheld.filter { $0.node == index }.map(\.question)
    cluster.withheld.removeAll { $0.node == index }
    held[index] = []
    for question in questions {
      guard let response = cluster.nodes[index].host.respond(to: question) else { continue }
      let line = notation.line(.ask(question), response: response)
      begin("\(cluster.nodes[index].id) \(line.verb) \(line.rest)") {
        $0.handle(.response(response), at: index)
      }
    }
  }

  // MARK: Effects

  /// Shows what the latest event made a replica do, and what is wrong with it.
  private mutating func show(at index: Int) {
    let node = cluster.nodes[index]
    for (position, action) in node.latest.enumerated() {
      show(action, response: node.responses[position], at: index)
    }
    if let action = node.prevented {
      cluster.nodes[index].prevented = nil
      name(action)
      let line = notation.line(action)
      output.append("  \("dies".padding(to: 11)) before it \(line.verb) \(line.rest)")
    }
    guard node.isUp else { return }
    showTimers(at: index)
    if let fault = node.replica.violatedInvariant { output.append("  BROKEN: \(fault)") }
  }

  private mutating func show(_ action: HostAction, response: Response?, at index: Int) {
    switch action {
    case .archive, .rewrite: return
    case .write(let records) where records.count != 1:
      for record in records { show(.write([record]), response: nil, at: index) }
      return
    case .ask(.execute(let execution)): checkOrder(execution)
    default: break
    }
    name(action)
    let line = notation.line(action, response: response)
    if watched.contains(line.kind) { output.append(line.text) }
  }

  /// Gives names to what an action shows first.
  private mutating func name(_ action: HostAction) {
    switch action {
    case .write(let records): for record in records { names.add(record) }
    case .send(let message, _): names.add(message)
    case .report(.decided(let certificate, _)): names.add(certificate)
    case .ask(.validate(let block)): names.add(block)
    default: break
    }
  }

  /// Shows the timers that were set or cancelled.
  private mutating func showTimers(at index: Int) {
    for timer in Timer.allCases {
      let due = cluster.due(timer, at: index)
      guard due != timers[index]?[timer] else { continue }
      timers[index, default: [:]][timer] = due
      guard watched.contains(.timers) else { continue }
      let text = due.map { "\(timer) \($0 - cluster.now)" } ?? "\(timer)"
      output.append("  \((due == nil ? "cancels" : "sets").padding(to: 11)) \(text)")
    }
  }

  mutating func fire(_ timer: Timer, at index: Int) {
    timers[index]?[timer] = nil
    act(at: index) { $0.fire(timer, at: index) }
  }

  private mutating func checkOrder(_ execution: Execution) {
    let digest = execution.header.digest
    if let other = order[execution.sequence], other != digest {
      output.append("  BROKEN: \(names.name(of: other)) was executed at n\(execution.sequence)")
    }
    order[execution.sequence] = digest
  }
}
