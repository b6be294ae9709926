import CSystem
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
        + "may be running. Exits with 5 if something is wrong."
    ],
    options: NodeCommand.Options(), parameters: NodeCommand.parameters + [NodeCommand.config],
    examples: [
      Example("witan node doctor", "checks the machine alone"),
      Example("witan node doctor --config net/r0/config", "also checks a node and its connections"),
    ]
  ) { given, output in
    let options = try given.completed()
    var findings = [solver(), descriptors(), memory(), disk(options.data ?? ".")]
    findings += try node(options)
    output.show(
      findings.map {
        [
          Fact("subject", .string($0.subject), "subject"),
          Fact(
            "isFine", .bool($0.remedy == nil), "result", $0.remedy == nil ? "fine" : "problem",
            $0.remedy == nil ? .good : .bad),
          Fact("text", .string($0.text), "detail"),
          Fact("remedy", .optional($0.remedy, JSON.string), "remedy", $0.remedy ?? ""),
        ]
      })
    return findings.allSatisfy { $0.remedy == nil } ? .success : .environment
  }

  // MARK: The machine

  private static func solver() -> Finding {
    guard let fault = ProofPool(.workers(.linked), lanes: 1).findFault() else {
      return Finding(
        subject: "claims", text: "Z3 \(SolverVersion.linked) checks them in a process of its own")
    }
    return Finding(
      subject: "claims", text: "Z3 doesn't work: \(fault)",
      remedy: "install the package libz3-4, and allow processes 4 GiB of address space")
  }

  private static func descriptors() -> Finding {
    let count = witan_raise_file_limit()
    return Finding(
      subject: "connections", text: "up to \(Human.count(count)) files and connections",
      remedy: count < 5_000 ? "raise the hard limit (ulimit -Hn) to 5,000 or more" : nil)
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
        "use a faster disk: each request waits for four syncs"
      } else { nil }
    return Finding(subject: subject, text: text, remedy: remedy)
  }

  // MARK: The node

  private static func node(_ options: NodeCommand.Options) throws -> [Finding] {
    guard let path = options.genesis else { return [] }
    let genesis = try Genesis(file: path)
    var findings: [Finding] = []
    var key = Ed25519.SecretKey.random()
    if let path = options.key {
      key = try KeyFile.read(path, remedy: "give the replica's key file")
      let member = genesis.members.members.first { $0.key == key?.publicKey }
      findings.append(
        Finding(
          subject: "key",
          text: member.map { "it belongs to \($0.id)" } ?? "the genesis has no member with it",
          remedy: member == nil && options.replica == nil
            ? "give a member's --key, or --replica if it joined later" : nil))
    }
    if let folder = options.data {
      let hasJournal = witan_exists("\(folder)/journal")
      findings.append(
        Finding(
          subject: "journal", text: hasJournal ? "it exists" : "there is none",
          remedy: hasJournal
            ? nil : "for a new key call witan node init; otherwise it follows first"
        ))
    }
    guard let key, let peers = options.peers else { return findings }
    let client = try ByteClient(
      genesis: genesis, from: options.checkpoint.map { try TrustedCheckpoint(file: $0) },
      peers: peers.addresses, key: key)
    let statuses = try ClientOptions().wait { await client.statuses(within: .seconds(2)) }
    return findings
      + peers.map { peer in
        if let problem = statuses[peer.replica]?["solverProblem"]?.string {
          return Finding(
            subject: "\(peer.replica)", text: "it judges no claims: \(problem.harmless)",
            remedy: "correct its --solvers, and restart it")
        }
        let block = statuses[peer.replica]?["executed"]?.text
        return Finding(
          subject: "\(peer.replica)",
          text: block.map { "it answers at \(peer.address), and is at block \($0)" }
            ?? "no answer from \(peer.address)",
          remedy: block == nil ? "check that it runs there and has the same genesis" : nil)
      }
  }
}
