import Witan
import WitanText

extension NetworkChange {
  /// What the change does, for the person who is to approve it. Keys that `members` have are named.
  func words(among members: [Member] = []) -> String {
    func name(_ key: PublicKey) -> String { key.words(among: members) }
    func list(_ keys: [PublicKey]) -> String { keys.map(name).joined(separator: ", ") }
    func seat(_ member: Member) -> String {
      "the key \(name(member.key)) and voting power \(member.power)"
    }
    return switch self {
    case .add(let member): "add \(member.id) as a member, with \(seat(member))"
    case .addFollower(let id, let key):
      "add \(id) as a follower, with the key \(name(key)); it will see all requests and private rows"
    case .remove(let id): "remove \(id)"
    case .replace(let member): "give \(member.id) \(seat(member))"
    case .members(let all):
      "replace all members by \(all.map { "\($0.id) with \(seat($0))" }.joined(separator: ", "))"
    case .set(let values): "set \(Self.settings(values))"
    case .cancel: "withdraw the signer's open approvals, and cancel any pending changes"
    case .administrators([]): "remove all administrators"
    case .administrators(let keys):
      "replace all administrators by \(list(keys)); \(keys.count / 2 + 1) of them can then make any change without the members"
    case .restrict(let isOn): isOn ? "serve only permitted clients" : "serve all clients"
    case .permit(let keys): "permit the clients \(list(keys))"
    case .revoke(let keys): "revoke the permissions of \(list(keys))"
    }
  }

  /// The arguments of `witan network` that approve the change. Nil if only the library can.
  var arguments: String? {
    switch self {
    case .add(let member): "add \(member.id.rawValue) \(member.key.hex) --power \(member.power)"
    case .addFollower(let id, let key): "add \(id.rawValue) \(key.hex) --follower"
    case .remove(let id): "remove \(id.rawValue)"
    case .replace(let member):
      "replace \(member.id.rawValue) \(member.key.hex) --power \(member.power)"
    case .members, .administrators([]): nil
    case .set(let values): "set \(Self.settings(values))"
    case .cancel, .administrators, .restrict, .permit, .revoke: description
    }
  }

  /// A prepared change may come from a forger, whose names could hide other settings.
  private static func settings(_ values: [String: UInt64]) -> String {
    values.sorted(by: <).map { name, value in
      Parameters.fields.first { $0.name == name }.map { "\(name)=\($0.text(value))" }
        ?? "(an unknown parameter)"
    }.joined(separator: " ")
  }
}

extension PublicKey {
  func words(among members: [Member]) -> String {
    hex + (members.first { $0.key == self }.map { " (the key of \($0.id))" } ?? "")
  }
}
