import Witan
import WitanDraw

extension Cluster {
  /// The configuration of a cluster and its network.
  package struct Configuration: Sendable {
    /// The number of members.
    package var replicas: Int
    /// The number of replicas that aren't members at the start.
    package var reserve = 0
    /// The number of followers: nodes that execute blocks but don't vote. Their IDs come after
    /// those of the reserve. The first followers get their blocks from the members, and pass them
    /// on to the other followers.
    package var followers = 0
    /// The replicas that run on two machines, with one ID and one key.
    package var twins: [ReplicaID] = []
    /// The members' voting powers; empty if all are equal.
    package var powers: [VotingPower] = []
    /// The seed of all random choices.
    package var seed: UInt64
    /// The conditions of the network.
    package var conditions = Conditions()
    /// The protocol parameters.
    package var parameters = Parameters.withoutDelays
    /// The application of the replicas.
    package var application = SimulatedApplication.store
    /// How the logical claims in clients' requests are checked: not at all, by a model, or by Z3.
    package var solverKind = SolverKind.none
    /// The time that an application needs to validate a request or block, in microseconds. If nil,
    /// validation takes no time.
    package var validationTime: Distribution?
    /// The time needed to save the state. Here, in `queryTime` (answering a query) and in
    /// `solverTime` (solving a claim), nil means that the work takes no time.
    package var saveTime: Distribution?
    package var queryTime: Distribution?
    /// The time needed to execute a block, which happens on another thread than the replica's.
    package var executionTime: Distribution?
    /// The execution time that each command of a block adds to `executionTime`.
    package var commandTime: Micros = 0
    /// The execution time that each unit of a block's cost adds, by replica: see
    /// ``Scenario/unitTimes``.
    package var unitTimes: [Micros] = []
    /// The sizes of the groups of clients that share one address: see ``Scenario/gateways``.
    package var gateways: [Int] = []
    /// The member through which each of those groups calls: see ``Scenario/through``.
    package var through: [Int] = []
    /// Whether those clients turn to other members when their own fails them.
    package var clientsChangeNodes = true
    package var solverTime: Distribution?
    /// How many times as long each replica's solver needs: see ``Scenario/solverSlowness``.
    package var solverSlowness: [Int] = []
    /// The share of claims that a machine's solver can neither prove nor refute. Each machine's
    /// solver fails on different claims.
    package var undecided = 0.0
    package var wrongSolvers = WrongSolvers.none
    /// The number of keys that administer the network.
    package var administrators = 1
    /// The keys that approve changes of members and parameters.
    package var approvers = Scenario.Approvers.administrators

    /// The share of requests of which the application accepts only one in a block.
    package var exclusive = 0.0
    /// The starting point of a machine that restarts without a journal.
    package var start = Scenario.Start.genesis
    package var origin = Origin()
    /// Whether messages are handed to a host already verified, or as bytes through its inbox.
    package var delivery = Scenario.Delivery.direct
    /// The number of entries that a built-in application begins with.
    package var entries = 0
    /// Whether ``StateChecker`` keeps all agreed blocks.
    package var keepsHistory = false
    /// The number of clients with sessions.
    package var clients = 0
    /// Whether traffic is counted, and events are recorded and digested.
    package var keepsLog = false
    /// Whether signatures use Ed25519 instead of the simulated scheme.
    package var usesRealSignatures = false
    /// The time that a disk needs for a sync.
    package var syncTime: Micros = 0
    /// The time that the replicas' work takes.
    package var costs = Costs.free
    /// The number of cores of each machine.
    package var cores = 4
    /// The capacity of each replica's queues for clients; nil keeps that of a real node. See
    /// ``Scenario/queuePlaces``.
    package var queuePlaces: Int?
    /// Which machines are Byzantine, and how and when they misbehave.
    package var adversaryRoles: [AdversaryRole] = []
    /// The kinds of observation to keep.
    package var watch: Watch = [.reports, .clients]
    /// The machines that are down when the cluster starts.
    package var asleep: NodeSet = []
    /// Whether the hosts are checked against the specification from their first step on.
    var isChecked = false
    /// The administrators' public keys. `beginning` fills them in before it creates the genesis.
    package var administratorKeys: [PublicKey] = []
    /// If this cluster continues the state of an earlier network, the genesis that it runs under.
    var successor: Genesis?

    package init(replicas: Int = 4, seed: UInt64 = 0) {
      self.replicas = replicas
      self.seed = seed
    }

    /// The number of replica IDs: members, reserve and followers. A pair of twins counts once.
    var names: Int { replicas + reserve + followers }
    /// The followers that the genesis lists. `beginning` fills them in before it creates the
    /// genesis.
    var firstFollowers: [Member] = []

    var followerIndices: Range<Int> { names - followers..<names }

    /// The replicas that run on two machines: those in `twins`, and those that an adversary role
    /// declares to be twins.
    var twinnedReplicas: [Int] {
      let roles = adversaryRoles.filter { $0.adversary == Adversaries.twin }
      return NodeSet(twins.map { Int($0.rawValue) } + roles.flatMap(\.machines)).filter {
        $0 < names
      }
    }

    var keys: SimulatedKeys { SimulatedKeys(seed: seed, areReal: usesRealSignatures) }

    /// The signing keys at these indices. Replicas come first, then clients, then administrators.
    func signers(_ indices: Range<Int>) -> [Signer] { indices.compactMap { keys[$0] } }

    /// For each client, the index of the first client at its address.
    var addresses: [Int] {
      var addresses: [Int] = []
      for size in gateways { addresses += repeatElement(addresses.count, count: size) }
      return (0..<clients).map { $0 < addresses.count ? addresses[$0] : $0 }
    }

    /// For each client, the index of the first client with which it shares its connections. An address
    /// with more keys than one link may have uses several links.
    var links: [Int] {
      addresses.enumerated().map { client, first in
        client - (client - first) % AdmissionLimits.keysPerLink
      }
    }

    /// For each client, the member of its organisation, if it calls through one.
    var ownMachines: [Int?] {
      let members = zip(gateways, through).flatMap { repeatElement($1, count: $0) }
      return (0..<clients).map { $0 < members.count ? members[$0] : nil }
    }

    /// The nodes that the clients on each link call through: their own, and then all others.
    var nodeChoices: [Int: NodeChoice<Int>] {
      var choices: [Int: NodeChoice<Int>] = [:]
      for case (let link, let own?) in zip(links, ownMachines) {
        let count = replicas + reserve
        choices[link] = NodeChoice(
          (0..<(clientsChangeNodes ? count : 1)).map { ReplicaID(UInt32((own + $0) % count)) })
      }
      return choices
    }

    /// The time that a replica needs to execute one unit of a block's cost.
    func unitTime(of replica: ReplicaID) -> Micros {
      unitTimes.isEmpty ? 0 : unitTimes[Int(replica.rawValue) % unitTimes.count]
    }

    /// The time that a replica's solver needs for a claim. Only a claim that names its own time can
    /// exceed its limit, because the workloads expect their other claims to be checked.
    func solverTime(for claim: any Provable, at replica: ReplicaID) -> Micros? {
      let slowness =
        solverSlowness.isEmpty ? 1 : solverSlowness[Int(replica.rawValue) % solverSlowness.count]
      if let time = (claim as? ModelClaim)?.time { return time * UInt64(slowness) }
      guard let solverTime else { return nil }
      // The first byte of the digest already decides which commands have claims.
      let dice = claim.digest.bytes.suffix(8).reduce(0) { $0 << 8 | UInt64($1) }
      return min(Micros(solverTime.sample(dice)) * UInt64(slowness), claim.timeLimit)
    }

    /// Creates the genesis, and the application in its initial state.
    func beginning(
      replicas: [Signer], clients: [Signer], administrators: [Signer], scheme: SignatureScheme
    ) throws -> (Genesis, Deployment) {
      var configuration = self
      configuration.administratorKeys = administrators.map(\.publicKey)
      configuration.firstFollowers = followerIndices.map {
        Member(id: ReplicaID(UInt32($0)), key: replicas[$0].publicKey, power: 0)
      }
      let members = replicas.prefix(self.replicas).enumerated().map { index, signer in
        Member(
          id: ReplicaID(UInt32(index)), key: signer.publicKey,
          power: powers.indices.contains(index) ? powers[index] : 1)
      }
      let (genesis, first) = try application.workload.beginning(
        configuration, members: members, clients: clients.map(\.publicKey), scheme: scheme)
      return (successor ?? genesis, first)
    }

    /// The nodes from which a follower gets its blocks; empty if `replica` isn't a follower.
    /// Followers form a tree. Half of them, but at most eight, ask the members. Each of the others
    /// asks up to two followers on the level above it.
    func sources(of replica: Int) -> [ReplicaID] {
      let all = followerIndices
      guard all.contains(replica) else { return [] }
      let place = replica - all.lowerBound
      let width = min(8, (all.count + 1) / 2)
      guard place >= width else {
        return (0..<replicas).map { ReplicaID(UInt32(($0 + place) % replicas)) }
      }
      let parent = (place - width) / width
      return [parent, parent ^ 1].filter { $0 < place }.map {
        ReplicaID(UInt32(all.lowerBound + $0))
      }
    }

    /// The solver that most machines run. It is correct unless the scenario makes all solvers
    /// wrong.
    var solver: @Sendable (any Provable) -> Ruling { makeSolver(isWrong: wrongSolvers == .all) }

    private func makeSolver(isWrong: Bool) -> @Sendable (any Provable) -> Ruling {
      { [application, solverKind] claim in
        let ruling = application.workload.ruling(on: claim, by: solverKind)
        return isWrong && ruling.isRefuted ? Ruling(.proved, resources: 1) : ruling
      }
    }

    /// The solver of one machine. If `undecided` is set, it gives up on that share of the claims,
    /// and also reports a different amount of work for its proofs than other machines do.
    func solver(of machine: Int) -> @Sendable (any Provable) -> Ruling {
      let isOdd = wrongSolvers == .one && machine == WrongSolvers.machine
      let solver = isOdd ? makeSolver(isWrong: true) : solver
      guard undecided > 0 else { return solver }
      return { [undecided] claim in
        let dice = SHA256.hash(claim.digest.bytes + UInt64(machine).encoded).bytes
        guard Double(dice[0]) >= undecided * 256 else {
          return Ruling(.undecided(.overBudget), resources: UInt64(claim.budget))
        }
        let ruling = solver(claim)
        return ruling.isProved
          ? Ruling(.proved, resources: ruling.difficulty + UInt64(dice[1])) : ruling
      }
    }

    /// The time for a sync while the disk has no fault.
    var usualSyncTime: Micros { max(syncTime, costs.sync) }
  }
}

/// All keys of a simulation, by their indices.
struct SimulatedKeys: Sendable {
  var seed: UInt64 = 0
  /// Whether the keys are real Ed25519 keys, rather than those of the fast simulated scheme.
  var areReal = false

  subscript(index: Int) -> Signer? {
    guard areReal else { return SimulatedAuthority(seed: seed).signer(UInt64(index)) }
    let secret = Ed25519.SecretKey(seed: SHA256.hash(seed.encoded + UInt64(index).encoded).bytes)
    return secret.map { Signer($0) }
  }
}
