// The default implementations of an application's optional functions, its *hooks*. Swift can't tell
// at run time whether a type implements a requirement itself. Most defaults therefore leave a mark
// when they are called, by which `ownHooks` recognises them.

extension ReplicatedApplication {
  public func start(in tx: inout Transaction) { tx.state.markDefault(of: Self.self) }

  public func requirement(for request: Request, under parameters: Parameters) -> ProofRequirement? {
    if request.client == Self.probingClient, parameters.claimBudget == 0 {
      return .refusal(Self.markOfDefault)
    }
    // Shared requests need no solver: execution stops before any command with claims in them, and
    // the client sends that command again in a request of its own.
    guard Self.hasClaims, !Self.isSharedByCalls(request) else { return nil }
    var all: [Obligation] = []
    var budget: UInt64 = 0
    // Stop at the first command that exceeds the claim budget. This code runs on the thread that
    // votes, so a client must not be able to make it build claims without limit.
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

  public func isPaid(_ request: Request, in state: Snapshot) -> Bool {
    state.markDefault(of: Self.self)
    return true
  }

  public func admits(_ request: Request, in state: Snapshot) -> Bool {
    state.markDefault(of: Self.self)
    return true
  }

  public func validate(_ block: Block, in state: Snapshot) -> Verdict {
    state.markDefault(of: Self.self)
    return .valid
  }

  public func makeQueue() -> any RequestQueue { FairRequestQueue(asDefaultOf: Self.self) }

  public func begin(_ block: BlockInput, in tx: inout Transaction) {
    tx.state.markDefault(of: Self.self)
  }

  public func charge(_ request: Request, in tx: inout Transaction) {
    tx.state.markDefault(of: Self.self)
  }

  public func deadline(in state: Snapshot) -> Timestamp? {
    state.markDefault(of: Self.self)
    return nil
  }

  public func nextMembers(in state: Snapshot) -> [Member]? {
    state.markDefault(of: Self.self)
    return nil
  }
}

extension ReplicatedApplication where Former == NoApplication {
  public var former: NoApplication { NoApplication() }
  public func migrate(in tx: inout Transaction) {}

  public func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool {
    state.markDefault(of: Self.self)
    return false
  }
}

extension ReplicatedApplication where Obligation == Never {
  public func claims(for command: Command) -> [Obligation] { [] }
}

extension ReplicatedApplication where Alarm == Never {
  public func wake(_ alarm: Alarm, in tx: inout Transaction) {}
}

extension ReplicatedApplication where Event == Never {
  public func mayReceive(_ event: Event, by reader: PublicKey, in state: Snapshot) -> Bool {}
}

extension ReplicatedApplication where Query == Never {
  public func answer(_ query: Query, for reader: PublicKey, in state: Snapshot) throws
    -> Answer
  {}
}

extension Never: Provable {
  public var digest: Digest { switch self {} }
  public var title: String { switch self {} }
  public var budget: UInt32 { switch self {} }
  public func solveInThisProcess() -> Ruling { switch self {} }
}

// MARK: - Telling hooks from defaults

extension Snapshot {
  fileprivate func markDefault(of application: Any.Type) {
    meter.lastDefault = ObjectIdentifier(application)
  }
}

extension ReplicatedApplication {
  package static var hasClaims: Bool { Obligation.self != Never.self }

  /// Whether a request with these commands would wait for the solver.
  func hasClaims(in commands: [[UInt8]]) -> Bool {
    Self.hasClaims
      && commands.contains { bytes in
        guard let command = try? CBOR.decodeStrictly(Command.self, from: bytes) else {
          return false
        }
        return (try? claims(for: command))?.isEmpty != true
      }
  }

  /// The client of the dummy request with which `ownHooks` calls the hooks. No signature is valid
  /// for this key, so no real request has it.
  private static var probingClient: PublicKey { PublicKey() }
  private static var markOfDefault: String { "the default of \(Self.self)" }

  /// The names of the optional functions (hooks) and types that this application declares itself,
  /// instead of using their defaults. Leaving one out causes no compiler error, so this list serves
  /// to detect a hook that is misspelt, or missing in a new revision.
  ///
  /// Each hook is called once on an empty state, with a budget of zero that ends it at its first
  /// access. A default implementation records its application's type in the meter. A hook that
  /// passes the call on to a former revision's default thus records another type, and still counts
  /// as this application's own.
  package var ownHooks: [String] {
    let request = Request(
      client: Self.probingClient, number: 1, expiry: 1, operations: [[CBOR.null]],
      signature: Signature())
    let block = Block(
      height: 1, previous: .zero, proposer: 0, timestamp: 0, epoch: 0, requests: [request])
    func isOwn(_ call: (inout Self, inout Transaction) throws -> Any?) -> Bool {
      var copy = self
      var tx = Transaction(StateMap(), sender: request.client, now: 0, block: 1, budget: 0)
      _ = try? call(&copy, &tx)
      return tx.state.meter.lastDefault != ObjectIdentifier(Self.self)
    }
    var parameters = Parameters()
    parameters.claimBudget = 0
    let hooks: KeyValuePairs = [
      "Failure": Failure.self != Never.self,
      "start(in:)": isOwn { try $0.start(in: &$1) },
      "wake(_:in:)": Alarm.self != Never.self,
      "mayRead(_:by:in:)": isOwn {
        try $0.mayRead(Row<Done>("probe").range, by: request.client, in: $1.state)
      },
      "mayReceive(_:by:in:)": Event.self != Never.self,
      "answer(_:for:in:)": Query.self != Never.self,
      "claims(for:)": Self.hasClaims,
      "requirement(for:under:)": requirement(for: request, under: parameters)?
        .finding(under: Rulings()) != .refused(reason: Self.markOfDefault),
      "isPaid(_:in:)": isOwn { try $0.isPaid(request, in: $1.state) },
      "admits(_:in:)": isOwn { try $0.admits(request, in: $1.state) },
      "validate(_:in:)": isOwn { try $0.validate(block, in: $1.state) },
      "makeQueue()": (makeQueue() as? FairRequestQueue)?.defaultOf != ObjectIdentifier(Self.self),
      "begin(_:in:)": isOwn {
        try $0.begin(BlockInput(block.header, requests: [request]), in: &$1)
      },
      "charge(_:in:)": isOwn { try $0.charge(request, in: &$1) },
      "deadline(in:)": isOwn { try $0.deadline(in: $1.state) },
      "nextMembers(in:)": isOwn { try $0.nextMembers(in: $1.state) },
    ]
    return hooks.filter(\.value).map(\.key)
  }
}
