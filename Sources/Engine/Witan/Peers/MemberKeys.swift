// Start here. This folder has the rules by which nodes find and accept each other, as values
// without I/O. The PBFT papers don't cover this: they assume that all replicas and their keys are
// known in advance.
//
// This file decides which keys may connect. Then read `SignedAddress` (a node's address, signed by
// that node) and `AddressBook` (how nodes and clients exchange those addresses).

/// The keys with which replicas may connect to a node, and what they may exchange with it.
///
/// Nodes don't see the end of an epoch at the same time, and each connects with a single key. Two
/// rules let a node that is behind learn the new members, whichever keys were replaced:
///
/// - A key that the latest epoch has replaced is still accepted. It may be stolen, so it gets no
///   blocks or pages, and its connection ends as soon as the replica connects with its new key.
/// - A node that dials a peer accepts a key that it doesn't know, but only to ask for changes of
///   members. Those changes are certified, so their sender needn't be trusted.
package struct MemberKeys: Sendable {
  /// The relation of a key to a replica.
  package enum Standing: Sendable {
    /// The key of a present member. A member that the latest epoch has removed also keeps this
    /// standing until `dismissFormerMembers()`, because it may still have to serve the state.
    case current
    /// The key that a member had in the previous epoch, and that has since been replaced.
    case replaced
    /// An unknown key that answered at an address that this node dialled. It may be the member's
    /// key in a later epoch.
    case unknown

    /// Whether a message may be sent to the key. `kind` is nil for other frames.
    package func allowsSending(_ kind: StatementKind?) -> Bool {
      switch kind {
      case .status, .fetchState: true
      case .manifest, .checkpoint, .fetchBlock: self != .unknown
      // Send everything else only to current keys. A replaced key may have been stolen, and blocks,
      // requests or pages would let the thief keep reading private rows.
      default: self == .current
      }
    }

    /// Whether a message is accepted from the key.
    package func allowsReceiving(_ kind: StatementKind?) -> Bool {
      self != .unknown || kind == .manifest
    }
  }

  /// The members of the latest known epoch.
  package private(set) var members: [Member] = []
  private var owners: [PublicKey: (id: ReplicaID, standing: Standing)] = [:]

  package init(_ members: [Member]) { advance(to: members) }

  /// Moves on to the members of a later epoch.
  package mutating func advance(to next: [Member]) {
    guard next != members else { return }
    let staying = Set(next.map(\.id))
    owners = [:]
    for member in members {
      owners[member.key] = (member.id, staying.contains(member.id) ? .replaced : .current)
    }
    for member in next { owners[member.key] = (member.id, .current) }
    members = next
  }

  /// Forgets the keys of removed members. Call this once the new members have certified a state of
  /// their own, so that no node needs to fetch the state from the removed ones.
  package mutating func dismissFormerMembers() {
    let present = Set(members.map(\.id))
    // any order: each entry is checked alone
    owners = owners.filter { present.contains($0.value.id) }
  }

  /// The replica for which a key may connect, or nil if it is refused. `dialled` is the replica
  /// that this node tried to reach, or nil if the other side opened the connection.
  package func owner(
    of key: PublicKey, dialled: ReplicaID? = nil
  ) -> (id: ReplicaID, standing: Standing)? {
    if let owner = owners[key] { return owner.id == dialled ?? owner.id ? owner : nil }
    return dialled.map { ($0, .unknown) }
  }

  /// The current key of a replica.
  package func key(of replica: ReplicaID) -> PublicKey? {
    // any order: a replica has one current key
    owners.first { $0.value == (replica, .current) }?.key
  }
}
