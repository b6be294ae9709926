import Foundation
import Harness
import Synchronization
import Witan
import WitanClient
import WitanProgram
import WitanSimulation
import WitanStore
import WitanText

/// `Floods [PATTERN…]`: a member, a stranger and a permitted client send each kind of frame to real nodes, at
/// its greatest cost. With patterns, only the attacks whose names contain one of them run, such as `member/status`.
///
/// Two equal networks run on this machine, each with an honest client. One is attacked. The other is the control: it
/// loses as much processor time and disk to the attack, but shares no queue with it.
@main
struct Floods {
  private static let memoryLimit = Double(512 << 20)
  private static let warmUp = Micros.seconds(1)
  /// The number of blocks before the attacks. The nodes keep the decisions of a window.
  private static let firstBlocks = Parameters().window - 16
  /// A leader's whole turn, so that both networks change their leader once.
  private static let span = Micros(Parameters().turn)

  private let attacked: ProcessCluster
  private let control: ProcessCluster
  private let honest: (attacked: HonestClient, control: HonestClient)
  private let permitted: Ed25519.SecretKey
  private let patterns = CommandLine.arguments.dropFirst()
  private var failures: [String] = []

  static func main() async {
    do {
      let failures = try await {
        var floods = try Floods()
        try await floods.run()
        return floods.failures
      }()
      for failure in failures { print("FAILED: \(failure)") }
      exit(failures.isEmpty ? 0 : 1)
    } catch {
      print("FAILED: \(error)")
      exit(1)
    }
  }

  private init() throws {
    attacked = try ProcessCluster(stopped: 4)
    control = try ProcessCluster(stopped: 4)
    permitted = try Ed25519.SecretKey.generate()
    let key = try Ed25519.SecretKey.generate()
    honest = try (HonestClient(of: attacked, key: key), HonestClient(of: control, key: key))
    for network in [attacked, control] {
      for index in 0..<3 { try network.start(index) }
      try network.run("network --cluster . permit \(key.publicKey.hex) \(permitted.publicKey.hex)")
    }
  }

  private mutating func run() async throws {
    for client in [honest.attacked, honest.control] { try await fill(client.client) }
    let member = try FaultyMember(of: attacked, after: Self.firstBlocks)
    let genesis = attacked.folder.genesis
    let first = try await setting()
    try Self.requireAllKinds(in: member.attacks(in: first), ofMember: true)
    try Self.requireAllKinds(
      in: Attack.ofClient(with: nil, in: first, of: genesis), ofMember: false)

    let kinds = HonestClient.Call.allCases.map { Self.column($0.rawValue, 12) }.joined()
    print("An honest client's throughput and median latency, as multiples of the control's:")
    print(Self.column("attack", 32) + kinds + "MiB/s  heap")

    try await run("member", as: member.key, attacks: member.attacks)
    for network in [attacked, control] {
      try network.start(3)
      try await network.waitForCheckpoint(of: 3)
    }
    try await run("stranger") { Attack.ofClient(with: nil, in: $0, of: genesis) }
    try await runLightAttack()
    for network in [attacked, control] { try network.run("network --cluster . restrict on") }
    try await run("client") { [permitted] in Attack.ofClient(with: permitted, in: $0, of: genesis) }
    try await run("refused") {
      Attack.ofClient(with: nil, in: $0, of: genesis).prefix(2).map(\.self)
    }
  }

  /// Writes the rows that floods read.
  private func fill(_ client: ApplicationClient<KeyValueStore>) async throws {
    for number in 0..<Self.firstBlocks {
      try await client.submit(atomically: Flood.rows(inPart: number))
    }
  }

  // MARK: Attacks

  /// Runs all attacks of a role.
  private mutating func run(
    _ role: String, as key: Ed25519.SecretKey? = nil, attacks: (Flood.Setting) -> [Attack]
  ) async throws {
    for (index, attack) in try await attacks(setting()).enumerated() {
      let name = "\(role)/\(attack.name)"
      guard patterns.isEmpty || patterns.contains(where: name.contains) else { continue }
      // A few slow calls can decide so short a measurement, so a miss must be repeatable.
      var misses: [String] = []
      for _ in 0..<2 {
        // Created anew, or its requests would have expired by now.
        misses = try await run(
          attacks(setting())[index], named: name, as: key, restricts: role == "stranger")
        if misses.isEmpty { break }
      }
      failures += misses
    }
  }

  private func setting() async throws -> Flood.Setting {
    let genesis = attacked.folder.genesis
    let latest = try await honest.attacked.client.submit(.put(key: [3], value: nil)).block
    return Flood.Setting(
      chain: genesis.digest, epoch: 0, executed: latest, parameters: genesis.parameters)
  }

  /// The kinds of frame come from the decoders, so that a new one fails this test until it has an attack.
  private static func requireAllKinds(in attacks: [Attack], ofMember: Bool) throws {
    let sent = Set(attacks.map { Array($0.frame(1).prefix(2)) })
    for tag in UInt8.min...UInt8.max {
      let start = [ByteWriter.formatVersion, tag]
      do throws(Malformed) {
        if ofMember { _ = try Message(decoding: start) } else { _ = try Call(decoding: start) }
      } catch {
        if case .unknownTag = error { continue }
      }
      try require(sent.contains(start), "no attack sends frames with the tag \(tag)")
    }
  }

  /// Returns the kinds of call that the attack has slowed down too much.
  private func run(
    _ attack: Attack, named name: String, as key: Ed25519.SecretKey?, restricts: Bool
  ) async throws -> [String] {
    let memory = try MemoryWatch(of: attacked, limit: Self.memoryLimit)
    let began = SystemClock.uptime
    try await honest.attacked.perform(.write)
    let attacker = try Attacker(attack, on: attacked, as: key)
    _ = try await honest.attacked.measure(HonestClient.Call.allCases, for: Self.warmUp)
    // Reads go on while writes wait. If both took turns, all waits would count against a part of the time.
    let writes = try await compare([.write], for: Self.span)
    let reads = try await compare(
      HonestClient.Call.allCases.filter { $0 != .write }, for: Self.span / 2)
    if restricts { try attacked.run("network --cluster . restrict on --timeout 10s") }
    attacker.stop()
    let seconds = Double((SystemClock.uptime - began).rawValue) / 1e6
    try await waitUntilIdle()
    if restricts { try attacked.run("network --cluster . restrict off") }
    let heap = memory.stop()

    var misses: [String] = []
    var line = Self.column(name, 32)
    for (call, under, control) in writes + reads {
      let throughput = under.perSecond / control.perSecond
      let latency = Double(under.median.rawValue) / Double(control.median.rawValue)
      line += Self.column(String(format: "%.2f %.1f", throughput, latency), 12)
      if throughput < 0.5 || latency > 3 {
        misses.append("\(name): \(call): \(under), beside \(control)")
      }
    }
    let rate = Double(attacker.sentBytes) / seconds / Double(1 << 20)
    print(line + String(format: "%5.1f  %3.0f MiB", rate, heap / Double(1 << 20)))
    fflush(nil)
    for (index, process) in attacked.processes {
      try require(process.exitCode == nil, "r\(index) has died under \(name)")
    }
    return misses
  }

  /// The opposite of a flood: with two queries a second, a stranger tries to make a busy client rest.
  private mutating func runLightAttack() async throws {
    let name = "stranger/few-queries"
    guard patterns.isEmpty || patterns.contains(where: name.contains) else { return }
    let signer = Signer(try Ed25519.SecretKey.generate())
    let attack = Attack(name: name, connections: 1, pause: .milliseconds(500)) {
      [chain = attacked.folder.genesis.digest] in
      Call.query(
        Query(
          number: $0, mode: .fast, content: KeyValueStore.values[[2]].question, signer: signer,
          chain: chain)
      ).encoded
    }
    let attacker = try Attacker(attack, on: attacked, as: nil)
    let controlClient = honest.control
    async let beside = controlClient.bulkWrites(for: Self.span)
    let throughput = try await Double(honest.attacked.bulkWrites(for: Self.span)) / Double(beside)
    attacker.stop()
    print(Self.column(name, 32) + String(format: "%.2f for 512 concurrent writes", throughput))
    if throughput < 0.5 {
      failures.append("\(name): a busy client keeps \(throughput) of its throughput")
    }
  }

  /// Makes the same calls in both networks at the same time.
  private func compare(_ calls: [HonestClient.Call], for span: Micros) async throws -> [(
    call: HonestClient.Call, attacked: HonestClient.Measurement, control: HonestClient.Measurement
  )] {
    let controlClient = honest.control
    async let beside = controlClient.measure(calls, for: span)
    let under = try await honest.attacked.measure(calls, for: span)
    let controls = try await beside
    return calls.compactMap { call in
      under[call].flatMap { own in controls[call].map { (call, own, $0) } }
    }
  }

  /// Lets the attacked nodes work off what they have received, so that it doesn't count for the next attack.
  private func waitUntilIdle() async throws {
    // The attacker rests, and the nodes look idle, for as long as the honest client counts as active.
    try await Task.sleep(for: .seconds(1))
    for _ in 0..<100 {
      let before = attacked.processorTime
      try await Task.sleep(for: .milliseconds(200))
      if attacked.processorTime - before < 0.03 { return }
    }
  }

  private static func column(_ text: String, _ width: Int) -> String {
    text + String(repeating: " ", count: max(1, width - text.count))
  }
}

/// Kills a node whose memory exceeds a limit, as a container would.
private final class MemoryWatch: @unchecked Sendable {
  // Unchecked: no node starts or stops while the thread runs.
  private let network: ProcessCluster
  private let isOver = Atomic(false)
  private var peak = 0.0
  private var thread: SystemThread?

  init(of network: ProcessCluster, limit: Double) throws {
    self.network = network
    thread = try SystemThread { [self] in
      while !isOver.load(ordering: .relaxed) {
        for index in self.network.processes.keys {
          let memory = self.network.memory(of: index)
          if memory > peak { peak = memory }
          if memory > limit { self.network.signal(SIGKILL, to: index) }
        }
        SystemClock.sleep(for: .milliseconds(50))
      }
    }
  }

  /// Returns the peak of any node, in bytes.
  func stop() -> Double {
    isOver.store(true, ordering: .relaxed)
    thread?.join()
    return peak
  }
}
