import Witan

/// The genesis, the machines, the clients and the faulty replicas, which checkers know in advance.
public struct CheckerContext: Sendable {
  public let genesis: Genesis
  public let scheme: SignatureScheme
  /// The replica ID of each machine.
  public let names: [ReplicaID]
  /// The application in its initial state.
  public let application: Deployment
  /// The keys of the correct clients.
  public let clients: [PublicKey]
  /// The machines that are exempt from checks. A machine stays in this set once it has been
  /// Byzantine, because neither its earlier nor its later messages can be trusted.
  public private(set) var faulty: NodeSet
  var solver: @Sendable (any Provable) -> Ruling = { $0.solveInThisProcess() }
  var keepsHistory = false
  var simulated = SimulatedApplication.store
  var hasClaims = false
  /// The solver of each machine, by index. A solver may fail to decide some claims.
  var solvers: [@Sendable (any Provable) -> Ruling] = []
  private var wrongSolvers = WrongSolvers.none
  private var faultyNames: Set<ReplicaID> = []

  public init(
    genesis: Genesis, scheme: SignatureScheme, names: [ReplicaID], clients: [PublicKey] = [],
    application: Deployment? = nil, faulty: NodeSet = []
  ) {
    self.genesis = genesis
    self.scheme = scheme
    self.names = names
    self.clients = clients
    self.application = application ?? .store
    self.faulty = []
    distrust(faulty)
  }

  package init(of cluster: Cluster) {
    self.init(
      genesis: cluster.genesis, scheme: cluster.scheme,
      names: (0..<cluster.machineCount).map(cluster.name(of:)),
      clients: cluster.clients.map(\.signer.publicKey), application: cluster.application,
      faulty: cluster.faulty)
    solver = cluster.configuration.solver
    keepsHistory = cluster.configuration.keepsHistory
    simulated = cluster.configuration.application
    hasClaims = cluster.configuration.solverKind != .none
    wrongSolvers = cluster.configuration.wrongSolvers
    solvers = cluster.machines.map(\.solver)
  }

  /// Marks machines as faulty, which exempts them from all checks from now on.
  public mutating func distrust(_ nodes: NodeSet) {
    for node in nodes where names.indices.contains(node) {
      faulty.insert(node)
      faultyNames.insert(names[node])
    }
  }

  /// Whether `node` is a machine that has never been faulty, and so is checked. False for clients.
  @inline(__always)
  public func isCorrect(_ node: Int) -> Bool { node < names.count && !faulty.contains(node) }

  /// `r1` for a replica, `r1′` for its twin, `c0` for a client.
  package func label(of node: Int) -> String {
    guard node < names.count else { return "c\(node - names.count)" }
    return "\(names[node])\(names[node].rawValue == node ? "" : "′")"
  }

  public func isFaulty(_ name: ReplicaID) -> Bool { faultyNames.contains(name) }

  /// Whether a replica may vote for a claim that a quorum refutes: it is Byzantine, or the scenario
  /// gives it alone a faulty solver.
  package func mayVoteAgainstQuorum(_ name: ReplicaID) -> Bool {
    isFaulty(name) || wrongSolvers == .one && names.firstIndex(of: name) == WrongSolvers.machine
  }

  /// The voting power of the faulty members.
  public func faultyPower(among members: Membership) -> VotingPower {
    members.members.reduce(0) { isFaulty($1.id) ? $0 + $1.power : $0 }
  }
}

/// Observes a cluster from outside and reports violations. It doesn't rely on the replicas' own
/// state.
public protocol Checker: Sendable {
  var context: CheckerContext { get set }
  var findings: Findings { get }
  mutating func observe(_ observation: Observation)
}

extension Checker {
  /// The first violations that the checker has found. `findings.count` has the total number.
  public var violations: [Violation] { findings.violations }
}

/// Identifies a client's request or read.
struct CallName: Hashable, Sendable {
  let client: Int
  let tag: UInt64
}
