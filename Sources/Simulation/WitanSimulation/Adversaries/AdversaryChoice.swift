import WitanText

/// What a Byzantine replica does: an ``Adversary`` of your own, or the name of a built-in one.
public protocol AdversaryChoice: Sendable {
  /// The adversary on these machines. Throws for an unknown name.
  func role(on machines: NodeSet) throws -> AdversaryRole
}

extension Adversary {
  public func role(on machines: NodeSet) -> AdversaryRole {
    var role = AdversaryRole("\(Self.self)", machines: machines)
    role.custom = Adversaries.Behaviour(role.adversary, self)
    return role
  }
}

extension String: AdversaryChoice {
  public func role(on machines: NodeSet) throws -> AdversaryRole {
    guard Adversaries.named(self) != nil else {
      throw WitanError(
        "there is no adversary \(quoted)",
        remedy:
          "give one of \(Adversaries.all.map(\.name).listed(by: "or")), or a value of your own")
    }
    return AdversaryRole(self, machines: machines)
  }
}
