import CWitanSystem
import Witan
import WitanNode
import WitanNodeProofs
import WitanProofs
import WitanText

/// `witan node doctor`: examines a machine and the settings of its node.
enum DoctorCommand {
  private struct Finding {
    let subject: String
    let text: String
    /// The advice to the operator; nil if nothing is wrong.
    var remedy: String?
  }

  static let command: Command = Command(
    "doctor", .run, "check this machine and a node's settings",
    discussion: [
      "Takes the same settings as witan node run, and checks those that it gets. It changes nothing, and the node "
        + "may be running. With --data, it reads the journal and each page of the state. Exits with 5 if something is wrong."
    ],
    options: NodeCommand.Options(), parameters: NodeCommand.parameters + [NodeCommand.config],
    examples: [
      Example("witan node doctor", "checks the machine alone"),
      Example("witan node doctor --config net/r0/config", "also checks a node and its connections"),
    ]
  ) { given, output in
    let options = try given.completed()
    var findings = [solver(options.solver), descriptors(), memory(), disk(options.data ?? ".")]
    findings += try node(options, output)
    output.show(
      findings.map {
        [
          Fact("subject", .string($0.subject), "subject"),
          Fact(
            "isFine", .bool($0.remedy == nil), "result", $0.remedy == nil ? "fine" : "problem",
            $0.remedy == nil ? .good : .bad),
          Fact("text", .string($0.text), "detail"),
          Fact(
            "remedy", .optional($0.remedy, JSON.string), "remedy",
            $0.remedy?.naming(output.program) ?? ""),
        ]
      })
    return findings.allSatisfy { $0.remedy == nil } ? .success : .environment
  }

  // MARK: The machine

  private static func solver(_ library: String?) -> Finding {
    let pool = ProofPool(.workers(library: library, isTested: true), lanes: 1)
    guard let problem = pool.findProblem() else {
      let version = pool.findVersion()
      return Finding(
        subject: "claims",
        text: version.warning ?? "Z3 \(version) checks them in a process of its own",
        remedy: version.warning.map { _ in "give one of those with --solver" })
    }
    return Finding(
      subject: "claims", text: "Z3 doesn't work: \(problem)",
      remedy: "install the package libz3-4, and allow processes 4 GiB of address space")
  }

  private static func descriptors() -> Finding {
    let count = witan_raise_file_limit()
    return Finding(
      subject: "connections", text: "up to \(Human.count(count)) files and connections",
      remedy: count < 10_000 ? "raise the hard limit (ulimit -Hn) to 10,000 or more" : nil)
  }

  private static func memory() -> Finding {
    witan_is_writable("/dev/shm")
      ? Finding(subject: "rollback", text: "a journal that is replaced by an old copy is noticed")
      : Finding(
        subject: "rollback", text: "can't write to /dev/shm",
        remedy: "mount it; without it, never replace the journal by an older copy")
  }

  private static func disk(_ folder: String) -> Finding {
    let subject = "disk"
    // The data folder may not exist yet.
    let parent: String = folder.lastIndex(of: "/").map { String(folder[..<$0]) } ?? "."
    let existing = witan_exists(folder) ? folder : parent.isEmpty ? "/" : parent
    guard let times = try? DiskProbe.syncTimes(in: existing, count: 50)
    else {
      return Finding(
        subject: subject, text: "can't write to \(existing.quotedPath)",
        remedy: "check its permissions, or give another --data")
    }
    let free = witan_disk_space(existing).free
    let time = times.sorted()[times.count / 2]
    let text = "a sync takes \(Human.time(nanoseconds: time)); \(Human.bytes(free)) free"
    let remedy: String? =
      if free < 1 << 30 {
        "make space: a node without any doesn't vote"
      } else if time > 20e6 {
        "use a faster disk: each request waits for a sync"
      } else { nil }
    return Finding(subject: subject, text: text, remedy: remedy)
  }

  // MARK: The node

  private static func node(_ options: NodeCommand.Options, _ output: Output) throws -> [Finding] {
    guard let path = options.genesis else {
      return options.data.map { data(in: $0, of: nil, output) } ?? []
    }
    let genesis = try Genesis(file: path)
    let key = try options.key.map { try KeyFile.read($0, remedy: "give the replica's key file") }
    var membership = genesis.members
    var statuses: [ReplicaID: JSON] = [:]
    var health: NetworkHealth?
    if let peers = options.peers ?? options.follow, let key = key ?? .random() {
      // The node itself knows where the members have moved.
      var addresses = peers.addresses
      if let own = options.replica, let address = options.advertise {
        addresses[ReplicaID(own)] = address
      }
      let checkpoint = try options.checkpoint.map { try TrustedCheckpoint(file: $0) }
      var clients = [
        try ApplicationClient<NoApplication>(
          genesis: genesis, from: checkpoint, peers: addresses, key: key)
      ]
      // Only the node may be able to reach a member behind a NAT or a firewall.
      if let nodes = options.through?.addresses ?? ownNode(options, in: genesis, with: key) {
        clients.append(
          try ApplicationClient(genesis: genesis, from: checkpoint, through: nodes, key: key))
      }
      for client in clients where membership.members.contains(where: { statuses[$0.id] == nil }) {
        let found = try ClientOptions().wait { await client.statuses(within: .seconds(3)) }
        if found.count >= statuses.count { membership = client.members }
        statuses.merge(found) { direct, _ in direct }
      }
      health = NetworkHealth(of: membership, statuses: statuses)
    }
    if let warning = membership.faultWarning { output.warning(warning) }
    let members = membership.members
    let owner = members.first { $0.key == key?.publicKey }?.id
    let replica = options.replica.map { ReplicaID($0) } ?? owner
    var findings: [Finding] = []
    if key != nil {
      let isNewcomer = owner == nil && !members.contains { $0.id == replica }
      findings.append(
        Finding(
          subject: "key", text: owner.map { "it belongs to \($0)" } ?? "no known member has it",
          remedy: replica != nil && (replica == owner || isNewcomer)
            ? nil : "give a member's --key and --replica, unless its key is being replaced"))
    }
    if let folder = options.data {
      findings += data(
        in: folder, of: replica.map { .init(genesis: genesis.digest, replica: $0) }, output)
    }
    return findings + (health == nil ? [] : members.map { peer($0.id, statuses[$0.id], health) })
  }

  private static func ownNode(
    _ options: NodeCommand.Options, in genesis: Genesis, with key: Ed25519.SecretKey
  ) -> [ReplicaID: Address]? {
    let first = genesis.members.members.first { $0.key == key.publicKey }?.id
    guard let id = options.replica.map({ ReplicaID($0) }) ?? first, let address = options.listen
    else { return nil }
    return [id: address.isWildcard ? Address(host: "127.0.0.1", port: address.port) : address]
  }

  private static func data(in path: String, of owner: Journal.Owner?, _ output: Output) -> [Finding]
  {
    let folder = DataFolder(path)
    let journal = journal(in: folder, of: owner)
    return journal.remedy == nil ? [journal, state(in: folder, output)] : [journal]
  }

  private static func journal(in folder: DataFolder, of owner: Journal.Owner?) -> Finding {
    do {
      guard let records = try folder.readWholeJournal() else {
        return Finding(
          subject: "journal", text: "there is none",
          remedy: "for a new key call witan node init; otherwise it follows first")
      }
      _ = try owner?.records(in: records)
      return Finding(subject: "journal", text: "it is intact")
    } catch let error as WitanError {
      return Finding(subject: "journal", text: error.problem, remedy: error.remedy)
    } catch {
      return Finding(subject: "journal", text: "\(error)", remedy: "give this node's own --data")
    }
  }

  private static func state(in folder: DataFolder, _ output: Output) -> Finding {
    let progress = output.progress("reading the state")
    defer { progress.finish() }
    do {
      guard let check = try folder.checkState(progress: { progress.update($0, of: $1) }) else {
        return Finding(subject: "state", text: "none is certified yet")
      }
      let whole = "all \(Human.bytes(check.bytes)) after block \(check.sequence) are intact"
      let remedy =
        "check the disk, and restart the node: it fetches the pages from other members; if none has them, use witan node repair"
      return Finding(
        subject: "state", text: check.problem ?? whole, remedy: check.problem.map { _ in remedy })
    } catch {
      return Finding(subject: "state", text: "\(error)", remedy: "check the folder's permissions")
    }
  }

  private static func peer(_ id: ReplicaID, _ status: JSON?, _ health: NetworkHealth?) -> Finding {
    let remedies: [NetworkHealth.Standing: String] = [
      .wrongClock: "synchronise that machine's clock",
      .cutOff: "check the firewalls and addresses of those nodes",
    ]
    if let health, let remedy = remedies[health.standing(of: id)],
      let problem = health.problem(of: id)
    {
      return Finding(subject: "\(id)", text: problem, remedy: remedy)
    }
    if let problem = status?["stateProblem"]?.string {
      return Finding(
        subject: "\(id)", text: problem.harmless,
        remedy: "check that the other members run; if all say this, use witan node repair")
    }
    if let problem = status?["solverProblem"]?.string {
      return Finding(
        subject: "\(id)", text: "it checks no claims: \(problem.harmless)",
        remedy: "give it another Z3 with --solver, and restart it")
    }
    let block = status?["executed"]?.text
    return Finding(
      subject: "\(id)", text: block.map { "it is at block \($0)" } ?? "it doesn't answer",
      remedy: block == nil ? "check --peers, and that it runs with the same genesis" : nil)
  }
}
