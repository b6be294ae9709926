import Witan

/// The rules for judging claims. They are part of the genesis, so that replicas with different
/// rules never form a network.
public struct ProofRules: Hashable, Sendable, Canonical {
  /// The full version of the solver, which determines verdicts and difficulties.
  public let solver: String
  /// The maximum budget of a claim, in units of Z3's resource counter.
  public let claimBudget: UInt32
  /// The maximum total budget of a block, which bounds the time until a replica can vote.
  public let blockBudget: UInt64

  /// Rules for a new network that uses the linked solver.
  public init(claimBudget: UInt32 = 10_000_000, blockBudget: UInt64 = 100_000_000) {
    self.init(solver: SolverContext.version, claimBudget: claimBudget, blockBudget: blockBudget)
  }

  /// Rules for a network that uses this solver version.
  public init(solver: String, claimBudget: UInt32 = 10_000_000, blockBudget: UInt64 = 100_000_000) {
    self.solver = solver
    self.claimBudget = claimBudget
    self.blockBudget = blockBudget
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(bytes: Array(solver.utf8))
    writer.write(claimBudget)
    writer.write(blockBudget)
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    let bytes = try reader.readBytes("bytes of a solver's version", limit: 256)
    guard let solver = String(validating: bytes, as: UTF8.self) else {
      throw .invalid("solver's version")
    }
    self.init(
      solver: solver, claimBudget: try reader.readUInt32(), blockBudget: try reader.readUInt64())
  }

  /// Reads the rules from the start of a genesis' application data. Throws if the adjudicator uses
  /// another solver version.
  public init(
    of genesis: Genesis, judgedBy adjudicator: some Adjudicator = Judge()
  ) throws(ProofRulesFault) {
    do throws(Malformed) {
      self = try genesis.application.withUnsafeBufferPointer { (bytes) throws(Malformed) in
        var reader = ByteReader(UnsafeRawBufferPointer(bytes))
        return try ProofRules(from: &reader)
      }
    } catch { throw .malformed(error) }
    guard solver == adjudicator.solver else {
      throw .otherSolver(network: solver, here: adjudicator.solver)
    }
  }
}

/// The reason why this replica can't judge claims for a network.
public enum ProofRulesFault: Error, Hashable, Sendable, CustomStringConvertible {
  /// The genesis doesn't contain valid rules.
  case malformed(Malformed)
  /// The network uses another solver version.
  case otherSolver(network: String, here: String)

  public var description: String {
    switch self {
    case .malformed(let fault): "the genesis' application data aren't rules for proofs: \(fault)"
    case .otherSolver(let network, let here):
      "the network judges with Z3 \(network) and this is \(here); install the network's version"
    }
  }
}
