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
/// All calls of a light client must succeed within the default timeout, the administrators must get
/// through, and no node may exceed 512 MiB.
@main
struct Floods {
  private static let memoryLimit = Double(512 << 20)
  /// The number of blocks before the attacks. The nodes keep the decisions of a window.
  private static let firstBlocks = Parameters().window - 16
  /// A leader's whole turn, so that the leader changes once.
  private static let span = Micros(Parameters().turn)

  private let network: ProcessCluster
  private let honest: HonestClient
  private let permitted: Ed25519.SecretKey
  private let patterns = CommandLine.arguments.dropFirst()

  static func main() async {
    do {
      try await Floods().run()
    } catch {
      print("FAILED: \(error)")
      exit(1)
    }
  }

  private init() throws {
    network = try ProcessCluster(stopped: 4)
    permitted = try Ed25519.SecretKey.generate()
    let key = try Ed25519.SecretKey.generate()
    honest = try HonestClient(of: network, key: key)
    for index in 0..<3 { try network.start(index) }
    try network.run("network --cluster . permit \(key.publicKey.hex) \(permitted.publicKey.hex)")
  }

  private func run() async throws {
    try await fill(honest.client)
    let member = try FaultyMember(of: network, after: Self.firstBlocks)
    let genesis = network.folder.genesis
    let first = try await setting()
    try Self.requireAllKinds(in: member.attacks(in: first), ofMember: true)
    try Self.requireAllKinds(
      in: Attack.ofClient(with: nil, in: first, of: genesis), ofMember: false)

    let kinds = HonestClient.Call.allCases.map { Self.column($0.rawValue, 12) }.joined()
    print("A light client's median and longest latency, in milliseconds:")
    print(Self.column("attack", 32) + kinds + "MiB/s  heap")

    try await run("member", as: member.key, attacks: member.attacks)
    try network.start(3)
    try await network.waitForCheckpoint(of: 3)
    try await run("stranger") { Attack.ofClient(with: nil, in: $0, of: genesis) }
    try network.run("network --cluster . restrict on")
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
  private func run(
    _ role: String, as key: Ed25519.SecretKey? = nil, attacks: (Flood.Setting) -> [Attack]
  ) async throws {
    for (index, attack) in try await attacks(setting()).enumerated() {
      let name = "\(role)/\(attack.name)"
      guard patterns.isEmpty || patterns.contains(where: name.contains) else { continue }
      // Created anew, or its requests would have expired by now.
      try await run(attacks(setting())[index], named: name, as: key, restricts: role == "stranger")
    }
  }

  private func setting() async throws -> Flood.Setting {
    let genesis = network.folder.genesis
    let latest = try await honest.client.submit(.put(key: [3], value: nil)).block
    return Flood.Setting(
      chain: genesis.digest, epoch: 0, executed: latest, parameters: genesis.parameters)
  }

  /// The kinds of frame come from the decoders, so that a new one fails this test until it has an attack.
  private static func requireAllKinds(in attacks: [Attack], ofMember: Bool) throws {
    let sent = Set(attacks.map { Array($0.frame(1).prefix(2)) })
    for tag in UInt8.min...UInt8.max {
      let start = [ByteWriter.formatVersion, tag]
      do throws(FormatError) {
        if ofMember { _ = try Message(decoding: start) } else { _ = try Call(decoding: start) }
      } catch {
        if case .unknownTag = error { continue }
      }
      try require(sent.contains(start), "no attack sends frames with the tag \(tag)")
    }
  }

  private func run(
    _ attack: Attack, named name: String, as key: Ed25519.SecretKey?, restricts: Bool
  ) async throws {
    let memory = try MemoryWatch(of: network, limit: Self.memoryLimit)
    let began = SystemClock.uptime
    try await honest.perform(.write)
    let attacker = try Attacker(attack, on: network, as: key)
    let calls = try await honest.measure(for: Self.span)
    if restricts { try network.run("network --cluster . restrict on --timeout 10s") }
    attacker.stop()
    let seconds = Double((SystemClock.uptime - began).rawValue) / 1e6
    try await waitUntilIdle()
    if restricts { try network.run("network --cluster . restrict off") }
    let heap = memory.stop()

    var line = Self.column(name, 32)
    for times in calls.map({ $0.map { $0.rawValue / 1_000 }.sorted() }) {
      line += Self.column("\(times[times.count / 2]) \(times[times.count - 1])", 12)
    }
    let rate = Double(attacker.sentBytes) / seconds / Double(1 << 20)
    print(line + String(format: "%5.1f  %3.0f MiB", rate, heap / Double(1 << 20)))
    fflush(nil)
    for (index, process) in network.processes {
      try require(process.exitCode == nil, "r\(index) has died under \(name)")
    }
  }

  /// Lets the nodes work off what they have received, so that it doesn't count for the next attack.
  private func waitUntilIdle() async throws {
    for _ in 0..<100 {
      let before = network.processorTime
      try await Task.sleep(for: .milliseconds(200))
      if network.processorTime - before < 0.03 { return }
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
