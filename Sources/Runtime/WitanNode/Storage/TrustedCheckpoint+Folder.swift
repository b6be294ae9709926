import Witan
import WitanText

extension TrustedCheckpoint {
  /// The latest stable checkpoint in a node's data folder. The node may be running. Its journal
  /// lacks the members of the checkpoint from which it started.
  package init(
    latestIn folder: String, of genesis: Genesis, from start: TrustedCheckpoint?
  ) throws {
    var latest: CheckpointCertificate?
    var memberships: [Epoch: Membership] = [0: genesis.members]
    if let start = start ?? genesis.checkpoint {
      memberships[start.certificate.epoch] = start.formerMembers
      memberships[start.certificate.summary.epoch] = start.members
    }
    let problems = try DataFolder(folder).readAuditRecords { record in
      switch record {
      case .stable(let certificate) where certificate.sequence > latest?.sequence ?? 0:
        latest = certificate
      case .epoch(let change): memberships[change.certificate.summary.epoch] = change.members
      default: break
      }
    }
    guard let latest, let members = memberships[latest.summary.epoch],
      members.digest == latest.summary.members
    else {
      throw problems.last
        ?? WitanError(
          "it has no stable checkpoint of this network",
          remedy: latest == nil
            ? "try again some seconds after the first request, or give another folder"
            : "give the --trust from which its node started, or another folder",
          in: folder)
    }
    try self.init(latest, members: members, formerMembers: memberships[latest.epoch])
  }
}
