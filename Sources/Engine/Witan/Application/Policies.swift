/// An application whose commands need proofs. Every replica has its solver judge them before it
/// votes.
public protocol ProofPolicy: ReplicatedApplication {
  /// `Claim` of `WitanProofs`.
  associatedtype Obligation: Provable

  /// What the replicas must prove before a command runs. Otherwise, or after a throw, the client
  /// gets ``ClientFailure/refuted(reason:)``.
  func claims(for command: Command) throws -> [Obligation]

  /// What a whole request needs from the solver, or nil. By default all claims of its commands must
  /// be proved, and they share ``Parameters/claimBudget``.
  func requirement(for request: Request, under parameters: Parameters) -> ProofRequirement?
}

extension ProofPolicy {
  public func requirement(for request: Request, under parameters: Parameters) -> ProofRequirement? {
    // A command with claims never runs in a shared request.
    guard !Self.isShared(request) else { return nil }
    var all: [Obligation] = []
    var budget: UInt64 = 0
    // This runs on the thread that votes, so it ends at the first claim beyond the budget.
    for operation in request.operations {
      guard let command = try? CBOR.decodeStrictly(Command.self, from: operation) else { continue }
      let next: [Obligation]
      do { next = try claims(for: command) } catch { return .refusal("\(error)") }
      all += next
      budget = next.reduce(budget) { $0 + UInt64($1.budget) }
      guard budget <= parameters.claimBudget else {
        return .refusal(
          "its claims ask for at least \(budget) together; at most \(parameters.claimBudget) is allowed",
          isFinal: false)
      }
    }
    return all.isEmpty ? nil : ProofRequirement(all)
  }
}

/// An application that decides which requests are proposed, and in which order.
///
/// `state` is the latest one that a replica has executed, and so may differ between replicas. A
/// throw refuses the request or the block.
public protocol AdmissionPolicy: ReplicatedApplication {
  /// Whether the client has paid for the work that its request causes. Called when a request
  /// arrives, but never for a block. Once it is true for a request, it must be true in all later
  /// states: a leader that refused a request which others hold would be suspected.
  func isPaid(_ request: Request, in state: Snapshot) throws -> Bool

  /// Whether a request may be in a block at all. If the result depends on the state, replicas may
  /// refuse the block of a correct leader, which costs a view change.
  ///
  /// A refusal hits all calls that share the request. To refuse single commands, throw in `apply`,
  /// or turn ``ApplicationSettings/sharesRequests`` off.
  func admits(_ request: Request, in state: Snapshot) throws -> Bool

  /// Whether replicas may vote for a block. Called before `admits`, so that an oversized block is
  /// refused early. Refuse only what the proposer chose: the combination of requests, their order,
  /// or the timestamp.
  func validate(_ block: Block, in state: Snapshot) throws -> Verdict

  /// An empty queue for admitted requests, such as ``FairRequestQueue``. A node uses that of its
  /// latest revision.
  func makeQueue() -> any RequestQueue
}

/// An application that acts on whole blocks and requests, for example to take fees.
///
/// Each block is executed by a copy of the application. What these functions change in that copy
/// lasts until the end of the block.
public protocol BlockPolicy: ReplicatedApplication {
  /// Runs before the alarms and requests of a block. A throw rolls back only this function's
  /// changes. It has no budget.
  mutating func begin(_ block: BlockInput, in tx: inout Transaction) throws

  /// Runs before each request. The changes stay even if its commands fail. A throw refuses the
  /// request. It shares the request's budget. A request may also carry reads, and has no
  /// ``Request/commands`` if it carries nothing else.
  ///
  /// A shared request may end early, and its other calls then come again in the next one. To charge
  /// for each command, turn ``ApplicationSettings/sharesRequests`` off.
  mutating func charge(_ request: Request, in tx: inout Transaction) throws

  /// The time of day at which the application needs a block, even without requests and alarms.
  func deadline(in state: Snapshot) throws -> Timestamp?
}

/// An application that chooses the network's members, for example by their stakes.
///
/// Make it a ``BlockPolicy`` too, because it has two duties. When ``BlockInput/hasAppointedMembers``
/// is true, take over those members: otherwise your next choice could bring a stolen key back. And
/// stop naming a newcomer that stays among the ``BlockInput/awaitedMembers``: each choice waits for
/// all its newcomers.
public protocol MembershipPolicy: ReplicatedApplication {
  /// The members that the application wants. After nil or a throw, its last choice stays. A network
  /// with an ``Parameters/epochLength`` asks at each checkpoint. A new choice takes effect like an
  /// approved one, once its nodes are ready: see ``Governance``. A newcomer with a follower's ID
  /// and another key stays among the ``BlockInput/awaitedMembers`` until that follower is removed.
  /// A choice that follows an approved change, such as an upgrade, waits until that has taken effect.
  func nextMembers(in state: Snapshot) throws -> [Member]?
}

/// A decided block, as an application sees it.
public struct BlockInput: Sendable {
  public var header: BlockHeader
  /// The requests to run, in order. Those that find the block's budget used up wait for a later
  /// block.
  public var requests: [Request]
  /// The new members and parameters, in the first block of an epoch.
  public var change: (members: [Member], parameters: Parameters)?
  /// Whether a ``NetworkChange`` or a ``Succession`` has chosen those members. An application that
  /// names the members should then take them over.
  public var hasAppointedMembers = false
  /// The members whose nodes a pending change waits for. An application should stop naming one that
  /// stays away.
  public var awaitedMembers: [ReplicaID] = []
  package var requestBudget: Int
  package var blockBudget: Int
  var observer: Activity.Observer?

  /// The block has the budgets of these parameters.
  public init(
    _ header: BlockHeader, requests: [Request] = [], under parameters: Parameters = Parameters()
  ) {
    self.header = header
    self.requests = requests
    requestBudget = Int(parameters.requestBudget)
    blockBudget = Int(parameters.blockBudget)
  }
}
