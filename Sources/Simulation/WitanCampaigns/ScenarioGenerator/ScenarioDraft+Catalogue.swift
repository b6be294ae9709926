import WitanDraw
import WitanSimulation

extension ScenarioDraft {
  /// Drawn last, so that all else is the same for each application. Only the store is reconfigured:
  /// other applications choose their members themselves.
  mutating func drawApplication(_ draw: inout Draw) {
    if let custom = draw.pick(catalogue.applications.filter { !$0.isBuiltIn }) {
      scenario.application = custom
      scenario.operations = draw.integer(in: 1...3)
      return
    }
    guard draw.chance(profile.share(of: .otherApplication)), !has(.reconfiguration),
      let other = draw.pick(catalogue.applications.filter { !$0.isStore })
    else {
      if draw.chance(profile.share(of: .deposits)), catalogue.applications.contains(.deposits) {
        scenario.application = .deposits
      } else if draw.chance(profile.share(of: .mixed)), catalogue.applications.contains(.mixed) {
        scenario.application = .mixed
      }
      return
    }
    scenario.application = other
    drawSolving(&draw)
  }

  /// Few scenarios check claims, and few of those with Z3, since each replica checks each claim.

  private mutating func drawSolving(_ draw: inout Draw) {
    let share = profile.share(of: .solvedClaims) / profile.share(of: .otherApplication)
    guard scenario.replicas <= 7, draw.chance(share) else { return }
    scenario.solver = .simulated
    scenario.operations = 1
    scenario.blocks = 10
    if draw.chance(0.1) {
      scenario.solver = .real
      scenario.blocks = 4
    }
    attackClaims(&draw)
    guard draw.chance(0.5) else { return }
    // One wrong solver must not form a quorum with the faulty members.
    let hasEqualMembers = scenario.replicas >= 4 && Set(scenario.weights).count <= 1
    scenario.wrongSolvers = hasEqualMembers && draw.chance(0.5) ? .one : .all
  }

  /// Has some of the adversaries attack claims.
  mutating func attackClaims(_ draw: inout Draw) {
    if draw.chance(0.5) { scenario.undecided = draw.pick([0.05, 0.25]) ?? 0 }
    // Members decline a claim that lacks a quorum only after a turn or more. Under load, a short-lived
    // request expires sooner, and its client would sign it again for as long as the load lasts.
    if scenario.has(.shortMemory) { scenario.undecided = 0 }
    var roles = ["invalid-blocks", "wrong-verdicts", Adversaries.alwaysEndorses]
    if scenario.application.isStore {
      roles += [Adversaries.claimAmbush, Adversaries.endlessClaims]
    }
    roles = roles.filter(profile.adversaries.contains)
    guard !roles.isEmpty, scenario.twins.isEmpty else { return }
    for index in scenario.adversaries.indices
    where draw.chance(scenario.application.isStore ? 0.3 : 0.5) {
      // There may be more former members than members.
      guard scenario.adversaries[index].adversary != Adversaries.formerMember,
        scenario.adversaries[index].tactic == nil, scenario.adversaries[index].custom == nil
      else { continue }
      scenario.adversaries[index].adversary = draw.pick(roles) ?? roles[0]
    }
  }

  /// Replaces half of the adversaries by those of the catalogue.
  mutating func drawCustomAdversaries(_ draw: inout Draw) {
    for (index, role) in scenario.adversaries.enumerated()
    where role.adversary != Adversaries.twin && role.adversary != Adversaries.formerMember {
      guard let custom = draw.pick(catalogue.adversaries), draw.chance(0.5) else { continue }
      scenario.adversaries[index].adversary = custom.name
      scenario.adversaries[index].custom = custom
      scenario.adversaries[index].tactic = nil
    }
  }
}
