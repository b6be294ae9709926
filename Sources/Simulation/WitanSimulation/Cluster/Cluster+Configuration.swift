import Witan
import WitanDraw

extension Cluster {
  /// The configuration of a cluster and its network.
  public struct Configuration: Sendable {
    /// The number of members.
    public var replicas: Int
    /// The number of replicas that aren't members at the start.
    public var reserve = 0
    /// The number of followers, which come after the reserve. The members feed the first ones, and
    /// these feed the others.
    public var followers = 0
    /// The replicas that run on two machines, with one ID and one key.
    public var twins: [ReplicaID] = []
    /// The members' voting powers; empty if all are equal.
    public var powers: [VotingPower] = []
    /// The seed of all random choices.
    public var seed: UInt64
    /// The conditions of the network.
    public var conditions = Conditions()
    /// The protocol parameters.
    public var parameters = Parameters.withoutDelays
    /// The application of the replicas.
    public var application = SimulatedApplication.store
    /// The judge of the clients' claims.
    public var judging = ClaimJudge.none
    /// The time that applications need to validate a request or block, in microseconds; nil is
    /// none.
    public var validationTime: Distribution?
    /// The times that a save of the state, the answer to a query and a run of the solver take; nil
    /// is none.
    public var saveTime: Distribution?
    public var queryTime: Distribution?
    /// The time for which another thread executes a block.
    public var executionTime: Distribution?
    public var solverTime: Distribution?
    /// The share of claims that each machine's solver leaves open. Machines differ in which these
    /// are.
    public var undecided = 0.0
    /// The number of keys that administer the network.
    public var administrators = 1
    /// The keys that approve changes of members and parameters.
    public var approvers = Scenario.Approvers.administrators

    /// The share of requests of which the application accepts only one in a block.
    public var exclusive = 0.0
    /// The starting point of a machine that restarts without a journal.
    public var start = Scenario.Start.genesis
    public var origin = Origin()
    /// The way in which frames reach a host.
    public var delivery = Scenario.Delivery.direct
    /// The number of entries that a built-in application begins with.
    public var entries = 0
    /// Whether ``StateChecker`` keeps all agreed blocks.
    public var keepsHistory = false
    /// The number of clients with sessions.
    public var clients = 0
    /// Whether traffic is counted, and events are recorded and digested.
    public var keepsLog = false
    /// Whether signatures use Ed25519 instead of the simulated scheme.
    public var usesRealSignatures = false
    /// The time that a disk needs for a sync.
    public var syncTime: Micros = 0
    /// The time that the replicas' work takes.
    public var costs = Costs.free
    /// The number of cores of each machine.
    public var cores = 4
    /// The adversaries.
    public var adversaryRoles: [AdversaryRole] = []
    /// The kinds of observation to keep.
    public var watch: Watch = [.reports, .clients]
    /// The machines that aren't started.
    public var asleep: NodeSet = []
    /// Whether the hosts are checked against the specification from their first step on.
    var isChecked = false
    /// Set by the cluster, for its genesis.
    package var administratorKeys: [PublicKey] = []
    /// The genesis of a network that continues another.
    var successor: Genesis?

    public init(replicas: Int = 4, seed: UInt64 = 0) {
      self.replicas = replicas
      self.seed = seed
    }

    /// The number of all replicas.
    var names: Int { replicas + reserve + followers }
    /// Set by the cluster, for its genesis.
    var firstFollowers: [Member] = []

    var solver: @Sendable (any Provable) -> Ruling {
      { [application, judging] in application.workload.ruling(on: $0, by: judging) }
    }

    /// If solvers differ, they also count other steps.
    func solver(of machine: Int) -> @Sendable (any Provable) -> Ruling {
      guard undecided > 0 else { return solver }
      return { [solver, undecided] claim in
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
