import Witan

extension Report {
  /// The message for the operator, or nil if there is none.
  var logMessage: (LogLevel, String)? {
    switch self {
    case .rejected(let reason, let kind, let sender):
      let thing = kind.map { "a \($0) message" } ?? "an input"
      return (.debug, "refused \(thing)\(sender.map { " from \($0)" } ?? ""): \(reason)")
    case .accepted, .prepared, .decided, .executed: return nil
    case .stable(let certificate): return (.debug, "block \(certificate.sequence) is a checkpoint")
    case .suspected(let leader, let view, let reason):
      return (.notice, "asks for view \(view), because of \(leader): \(reason)")
    case .turnEnded(let leader, let view):
      return (.debug, "\(leader) has led for long enough: asks for view \(view)")
    case .enteredView(_, let view, let leader): return (.info, "\(leader) leads in view \(view)")
    case .votesAgain: return (.notice, "votes again")
    case .enteredEpoch(let epoch, let members):
      return (.notice, "epoch \(epoch) begins with \(members.count) members")
    case .impossibleMembers(let sequence, let reason):
      return (.error, "the members named after block \(sequence) can't form an epoch: \(reason)")
    case .evidence(let evidence): return (.error, "\(evidence.culprit) is proven to be faulty")
    case .falseEndorsement(let evidence): return (.error, "\(evidence.culprit) \(evidence.words)")
    case .refusedBlock(let sequence, _, let reason):
      return (.notice, "the application refused block \(sequence): \(reason)")
    case .transferBegan(let sequence):
      return (.notice, "fetches the state after block \(sequence)")
    case .transferEnded(let state): return (.notice, "has the state after block \(state.sequence)")
    case .damaged:
      return (
        .critical,
        "the stored state is damaged or missing: the node fetches what it lacks from its peers"
      )
    case .invalidChunk(let sender): return (.warning, "\(sender) sent an invalid part of a state")
    case .split(let split):
      return (
        .critical,
        "\(split); compare two data folders with the command node inspect, correct the program, and continue with node recover"
      )
    case .brokenInvariant(let invariant):
      return (
        .critical,
        "the replica has stopped voting, because its state is inconsistent: \(invariant); please report this, and restart the node"
      )
    case .migrating(let revision):
      return (.notice, "migrates the state to revision \(revision); clients wait meanwhile")
    case .outdated: return nil
    case .failedAlarm(let failure):
      return (.error, "\(failure); it runs again after a new revision or a larger request-budget")
    case .failedMigration(let reason):
      return (
        .critical, "the migration was aborted, and the previous revision stays in effect: \(reason)"
      )
    case .diverged(let sequence, _, _):
      return (
        .critical,
        "the own state after block \(sequence) isn't the one that a quorum has: the application or the disk is faulty"
      )
    }
  }
}
