import Witan
import WitanLedger
import WitanNode
import WitanProofs

/// Submits the verdicts of a ledger's node, answers roll calls, and reports the offences that it
/// sees. Give it to `NodeConfiguration.agent`.
public struct ValidatorAgent: NodeAgent {
  private let examiner: BlockExaminer
  private let signer: Signer
  private var agent = LedgerAgent()
  private var detector = FalseVoteDetector()
  private var falseVotes: [FalseVote] = []
  /// The claims of executed blocks that have no verdict of this node yet.
  private var unsettled: ArraySlice<(claim: Claim, expiry: Timestamp)> = []

  private static let unsettledLimit = 1_024

  public init(for configuration: NodeConfiguration) {
    examiner = Ledger.Network(genesis: configuration.genesis).examiner
    signer = Signer(configuration.key)
  }

  public mutating func observe(_ activity: NodeActivity, on host: inout Host, at now: Timestamp) {
    switch activity {
    case .received(let statement):
      if let vote = detector.record(statement) { falseVotes.append(vote) }
    case .found(let evidence): agent.add(.convict(evidence), at: now)
    case .foundFalseEndorsement(let evidence): falseVotes.append(FalseVote(evidence))
    case .refused(let block): falseVotes += detector.refuse(block, examiner, asking: host.rulings)
    case .executed(let execution):
      for claim in ((try? examiner.claims(of: execution.requests)) ?? []).map(\.claim)
      where !settle(claim, on: host, at: now) {
        // A replica that was slower than the quorum checks the claim afterwards, to earn its share.
        host.solveWhenIdle(claim)
        unsettled = unsettled.suffix(Self.unsettledLimit) + [(claim, now + .minutes(10))]
      }
    }
  }

  public mutating func nextRequest(on host: Host, at now: Timestamp) -> [[UInt8]] {
    guard let ledger = Ledger(host.application) else { return [] }
    // Only some at a time, because looking up a ruling hashes the claim.
    for _ in 0..<min(64, unsettled.count) {
      let next = unsettled.removeFirst()
      if settle(next.claim, on: host, at: now) { continue }
      // The solver is busy or unavailable. The others may need this verdict for their quorum.
      if now < next.expiry {
        unsettled.append(next)
      } else {
        submit(Ruling(.undecided(.incomplete)), on: next.claim, as: host.replica.id, at: now)
      }
    }
    // Validators report one after the other, because each report costs a fee.
    let delay = Duration.seconds(5 * Int(host.replica.id.rawValue % 16))
    for vote in exchange(&falseVotes, with: []) {
      agent.report(vote, to: ledger, at: now, after: delay)
    }
    return agent.nextRequest(by: signer.publicKey, to: ledger, at: now).map(\.encoded)
  }

  /// Signs the verdict on a claim. Returns false if the solver hasn't checked it yet.
  private mutating func settle(_ claim: Claim, on host: Host, at now: Timestamp) -> Bool {
    guard let ruling = host.rulings[claim] else { return false }
    submit(ruling, on: claim, as: host.replica.id, at: now)
    return true
  }

  private mutating func submit(
    _ ruling: Ruling, on claim: Claim, as id: ReplicaID, at now: Timestamp
  ) {
    let verdict = SignedOutcome(
      ClaimOutcome(ruling, on: claim), by: id, with: signer, chain: examiner.chain)
    agent.add(.settle(VerdictCertificate([verdict])), at: now)
  }
}
