import Witan
import WitanSimulation

/// A client with its own address. Each of its keys has one call at a time.
struct Caller {
  struct Call {
    let began: Micros
    let time: Micros
    let failure: ClientError?
  }

  /// The time that the fastest solver needs for the claim of each command. Nil if they have none.
  var claimTime: Micros?
  /// The number of commands in a call.
  var commands = 1
  var keys = 1
  /// The number of addresses, each with its own key, that it uses one after the other.
  var addresses = 1
  /// Whether its keys are at the address of the caller before it, like other users of one gateway.
  var sharesAddress = false
  /// Whether it has no keys of its own, but makes that many concurrent calls with the last key of the
  /// callers before it, like other users of one door.
  var sharesKey = false
  var needsReceipt = false
  /// Whether it keeps to the member of `Scenario.through` whatever happens, like a node's own client.
  var staysWithItsMember = false
  var timeout = Duration.minutes(10)
  /// The time of its first call.
  var begins: Micros = 0

  static let writer = Caller()
  static let light = Caller(claimTime: .milliseconds(10))
  /// It doesn't wait for a result.
  static let endless = Caller(claimTime: .hours(1), timeout: .milliseconds(500))

  /// Its claims take nearly all the time that the slowest member allows.
  static func heavy(in scenario: Scenario) -> Caller {
    Caller(claimTime: .seconds(20) / UInt64(scenario.solverSlowness.max() ?? 1))
  }

  fileprivate var isAttacker: Bool { claimTime == Caller.endless.claimTime }

  fileprivate func call(_ number: UInt64) throws -> ClientCall {
    let budget = Parameters().claimBudget / UInt32(commands)
    return try .submit(
      (0..<UInt64(commands)).map { index -> KeyValueStore.Command in
        claimTime.map { .solve(number << 16 | index, taking: $0, budget: budget) }
          ?? .put(key: [1], value: number.encoded)
      }, withReceipt: needsReceipt)
  }
}

/// One key of a caller, or its succession of addresses.
private struct Line {
  let caller: Int
  let clients: Range<Int>
  var calls = 0
  var began: Micros?
}

extension [Caller] {
  /// Returns the calls of each caller. The honest ones begin calls for the time `span`, and the run
  /// goes on until those have ended. Attacks never end. Calls begin at multiples of `step`.
  func run(
    in scenario: Scenario, for span: Micros, step: Micros = .milliseconds(250),
    watching watch: Watch = [], observe: (Observation) -> Void = { _ in }
  ) throws -> [[Caller.Call]] {
    var scenario = scenario
    var lines: [Line] = []
    for (index, caller) in enumerated() {
      if caller.sharesKey, let clients = lines.last?.clients {
        lines += repeatElement(Line(caller: index, clients: clients), count: caller.keys)
        continue
      }
      let size = caller.keys + (caller.sharesAddress ? scenario.gateways.removeLast() : 0)
      scenario.gateways += repeatElement(size, count: caller.addresses)
      for _ in 0..<caller.keys {
        let first = lines.last?.clients.upperBound ?? 0
        lines.append(Line(caller: index, clients: first..<first + caller.addresses))
      }
    }
    scenario.clients = scenario.gateways.reduce(0, +)
    var configuration = scenario.configuration
    configuration.clientsChangeNodes = !contains(where: \.staysWithItsMember)
    configuration.watch.formUnion(watch)
    var cluster = try Cluster(configuration)
    cluster.plan(scenario.faults)

    var calls = map { _ in [Caller.Call]() }
    var lineOfCall: [Int] = []
    while cluster.now < span
      || lines.contains(where: { $0.began != nil && !self[$0.caller].isAttacker })
    {
      for (index, line) in lines.enumerated() where line.began == nil {
        let caller = self[line.caller]
        guard cluster.now >= caller.begins, cluster.now < span || caller.isAttacker else {
          continue
        }
        let tag = UInt64(lineOfCall.count)
        let client = line.clients.lowerBound + line.calls % line.clients.count
        cluster.ask(client, .call(try caller.call(tag), tag: tag, timeout: caller.timeout))
        lineOfCall.append(index)
        lines[index].calls += 1
        lines[index].began = cluster.now
      }
      cluster.run(for: step)
      for observation in cluster.takeObservations() {
        observe(observation)
        guard case .finished(let call) = observation.event,
          case let line = lineOfCall[Int(call.tag)], let began = lines[line].began.take()
        else { continue }
        var failure: ClientError?
        if case .failure(let reason) = call.result { failure = reason }
        calls[lines[line].caller].append(
          Caller.Call(began: began, time: call.time - began, failure: failure))
      }
    }
    return calls
  }
}
