import WitanCrypto

@testable import Witan

extension Network {
  /// A certificate that these replicas, the leader among them, prepared a block.
  func lock(_ header: BlockHeader, view: View, by ids: [ReplicaID]) -> Lock {
    let leader = leader(of: view)
    return .prepared(prepared(header, view: view, by: ids.filter { $0 != leader }))
  }

  /// Adds a new-view and its view-changes to an audit.
  func addOpening(of view: View, from viewChanges: [ViewChange], to audit: inout Audit) {
    audit.add(newView(view, from: viewChanges))
    for viewChange in viewChanges { audit.add(viewChange) }
  }

  /// A chain of headers. Each `salt` gives another chain.
  func chain(of length: Int, after parent: BlockHeader? = nil, salt: UInt8 = 0) -> [BlockHeader] {
    var headers: [BlockHeader] = []
    for _ in 0..<length { headers.append(header(after: headers.last ?? parent, salt: salt)) }
    return headers
  }
}
