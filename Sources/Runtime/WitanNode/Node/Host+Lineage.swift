import Witan

extension Host {
  /// The changes of members from the genesis to an epoch.
  package func lineage(to epoch: Epoch) -> [EpochChange] {
    guard epoch > 0 else { return [] }
    return (1...epoch.rawValue).compactMap { change(to: Epoch($0)) }
  }
}
