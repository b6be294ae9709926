import Witan
import WitanLedger
import WitanProgram
import WitanRollup
import WitanService
import WitanText

/// One scenario of `witan rollup stress --cluster`: a hundred users pay new keys through all
/// validators.
final class ClusterStress {
  private let folder: ClusterFolder
  private let genesis: RollupGenesis
  private let output: Output
  private var running: [(program: ClusterFolder.Program, process: ChildProcess)] = []
  private var nonces: [PublicKey: UInt64] = [:]

  static func run(_ options: StressCommand.Options, _ output: Output) throws -> ExitCode {
    guard options.page == nil, options.sequencers.allSatisfy((4...64).contains),
      options.provers.allSatisfy((2...64).contains)
    else {
      throw WitanError(
        "these options don't fit --cluster",
        remedy: "give 4 to 64 sequencers, 2 to 64 provers, and no --out")
    }
    try TextFile.makeFolder(options.cluster ?? "")
    for strain in StressCommand.Strain.allCases.prefix(5) {
      for (slot, provers) in options.slots.flatMap({ slot in options.provers.map { (slot, $0) } }) {
        for sequencers in options.sequencers {
          let path = try TextFile.makeFolder(below: options.cluster ?? "")
          let folder = try ClusterFolder(creating: path, replicas: 4, port: options.port) { draft in
            var rollup = RollupSettings()
            rollup.slot = slot
            return try rollup.genesis(
              from: draft, owner: ClusterFolder.makeKey("\(path)/owner.key"),
              validators: ClusterFolder.create(validators: sequencers, provers: provers, in: path))
          }
          let settings = [
            Fact("strain", .string(strain.rawValue), "scenario", nil, .strong),
            Fact("validators", .count(sequencers), "sequencers"),
            Fact("provers", .count(provers), "provers"),
            Fact("slotMillis", .millis(slot), "slot", "\(slot)"),
          ]
          output.show(try settings + ClusterStress(folder, output).measure(strain, options))
          output.line()
          TextFile.deleteFolder(folder.path)
        }
      }
    }
    return .success
  }

  private init(_ folder: ClusterFolder, _ output: Output) throws {
    self.folder = folder
    self.output = output
    genesis = try RollupGenesis(in: folder.genesis)
  }

  private func measure(
    _ strain: StressCommand.Strain, _ options: StressCommand.Options
  ) throws -> [Fact] {
    defer { for (_, process) in running { process.kill() } }
    for program in try folder.nodes() + folder.validatorsAndProvers() {
      let isFaulty = strain == .invalidBlocks && program.name == "v1"
      running.append(
        (program, try program.start(isFaulty ? ["--adversary", "invalid-blocks"] : [])))
    }
    let owner = try Signer(KeyFile.read(from: "\(folder.path)/owner.key"))
    let users = try (0..<100).map { _ in Signer(try Ed25519.SecretKey.generate()) }
    try wait(for: "pending", 1)
    try pay(.tokens(1_000), users.map { (owner, $0.publicKey) })
    try wait(for: "pendingTransactions", users.count)
    let victim = [.sequencerOffline: "v1", .proverOffline: "p0"][strain]
    if let index = running.firstIndex(where: { $0.program.name == victim }) {
      running.remove(at: index).process.kill()
    }
    SystemClock.sleep(for: genesis.slot / 2)

    let start = SystemClock.uptime
    let progress = output.progress(strain.rawValue)
    let ticks = Int((genesis.slot * genesis.slotsPerEpoch * options.epochs).rawValue / 100_000)
    var sent = 0
    for tick in 0..<ticks where !output.isInterrupted() {
      // A burst has the load of ten seconds in one.
      let due =
        Int(options.tps)
        * min(
          ticks, strain == .burst ? tick / 100 * 100 + min(100, tick % 100 * 10 + 10) : tick + 1)
        / 10
      try pay(
        1,
        (sent..<due).map {
          (users[$0 % users.count], try PublicKey(decoding: UInt64($0).encodedDigest.bytes))
        })
      sent = due
      progress.update(tick, of: ticks, detail: "\(sent) transactions")
      SystemClock.sleep(for: start + .milliseconds(100 * UInt64(tick + 1)) - SystemClock.uptime)
    }
    progress.finish()
    let times = try ["pending", "proven"].map {
      try wait(for: $0 + "Transactions", users.count + sent) - start
    }
    return try facts(sent, pendingAfter: times[0], provenAfter: times[1])
  }

  /// The rates of the chains count the time from the first transaction's submission to the last
  /// one's arrival.
  private func facts(
    _ sent: Int, pendingAfter pending: Micros, provenAfter proven: Micros
  ) throws -> [Fact] {
    var statuses = try clients("v").map { try $0.call("rollup_getStatus") }
    func sum(_ step: String, _ field: String) -> Double {
      statuses.reduce(0) { $0 + ($1["steps"]?[step]?[field]?.real ?? 0) }
    }
    func rate(_ key: String, _ title: String, _ count: Double, _ micros: Double) -> Fact {
      let speed = count * 1e6 / max(1, micros)
      return Fact(key + "TPS", .number(speed), title, "\(Human.number(speed)) TPS")
    }
    var facts = [
      "advance the world state", "prepare a block", "collect signatures", "verify a block",
      "submit a block to L1",
    ].map { title in
      let step = String(title.prefix { $0 != " " })
      let mean = sum(step, "micros") / max(1, sum(step, "count"))
      return Fact(
        step + "Millis", .number(mean / 1e3), "to " + title, Human.time(nanoseconds: mean * 1e3))
    }
    let peaks = try clients("p").compactMap { try $0.call("prover_getStatus")["peak"]?.unsigned }
    facts += [
      Fact("simultaneousProofs", .unsigned(peaks.max() ?? 0), "a prover's proofs at once"),
      rate(
        "sequencer", "sequencer simulation", sum("prepare", "transactions"),
        sum("prepare", "micros")),
      rate("pending", "pending chain", Double(sent), Double(pending.rawValue)),
      rate("proven", "proven chain", Double(sent), Double(proven.rawValue)),
    ]
    // A validator that starts again knows as little as a new one.
    running[folder.peers.count].process.kill()
    running[folder.peers.count].process = try running[folder.peers.count].program.start()
    try wait(for: "pendingTransactions", sent)
    statuses = [try clients("v")[0].call("rollup_getStatus")]
    return facts + [
      rate("sync", "a new node syncing", sum("sync", "transactions"), sum("sync", "micros"))
    ]
  }

  private func clients(_ kind: Character) throws -> [RPCClient] {
    try running.filter { $0.program.name.first == kind }.map { try RPCClient(url: $0.program.http) }
  }

  private func pay(_ amount: Amount, _ payments: [(Signer, PublicKey)]) throws {
    let validators = try clients("v")
    let chain = genesis.chain
    var batches = validators.map { _ in [JSON]() }
    for (signer, receiver) in payments {
      let nonce = nonces[signer.publicKey, default: 0]
      nonces[signer.publicKey] = nonce + 1
      let transaction = RollupTransaction(
        amount, to: receiver, nonce: nonce, by: signer, chain: chain)
      batches[Int(signer.publicKey.bytes[0]) % batches.count].append(.hex(transaction.encoded))
    }
    for (validator, batch) in zip(validators, batches) {
      // A call without a token has room for a dozen.
      for start in stride(from: 0, to: batch.count, by: 12) {
        let part = Array(batch[start...].prefix(12))
        _ = try validator.call("rollup_sendTransactions", [.array(part)])
      }
    }
  }

  /// Returns the uptime at which a figure of the first validator has reached a number.
  @discardableResult
  private func wait(for figure: String, _ number: Int) throws -> Micros {
    let deadline = SystemClock.uptime + genesis.slot * 60
    while SystemClock.uptime < deadline, !output.isInterrupted(),
      running.allSatisfy({ $0.process.exitCode == nil })
    {
      if (try? clients("v")[0].call("rollup_getStatus"))?[figure]?.unsigned ?? 0 >= number {
        return SystemClock.uptime
      }
      SystemClock.sleep(for: .milliseconds(50))
    }
    throw WitanError.environment(
      "\(figure) hasn't reached \(number)",
      remedy: "see the logs in \(folder.path.quotedPath); a slot holds 400 transactions")
  }
}
