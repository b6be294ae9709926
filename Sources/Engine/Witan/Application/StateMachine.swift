/// An application with a small state in memory. Each checkpoint copies all of it into the map, while
/// execution waits: beyond a few megabytes, use a ``MapApplication``.
public protocol StateMachine: Replicated {
  /// The whole state as bytes. Equal states must have equal bytes on every replica.
  var snapshot: [UInt8] { get }

  /// Replaces the state by that of a snapshot. Throws if the bytes aren't valid.
  mutating func restore(_ snapshot: [UInt8]) throws
}

extension StateMachine {
  /// The snapshot is stored in parts of this size, by index. Unchanged parts aren't written again.
  private static var partSize: Int { 1 << 16 }

  public func save(to state: inout StateMap) {
    let snapshot = snapshot
    var key: [UInt8] = []
    for start in stride(from: 0, through: snapshot.count, by: Self.partSize) {
      key = UInt64(start / Self.partSize).bigEndian.encoded
      state.put(key, Array(snapshot[start...].prefix(Self.partSize)))
    }
    var surplus = state.entries(from: key + [0])
    while let key = try? surplus.nextKey() { state.put(key, nil) }
  }

  public mutating func restore(from state: StateMap) throws {
    var parts: StateMap.Cursor = state.entries()
    var snapshot: [UInt8] = []
    while let part = try parts.next() { snapshot += part.value }
    try restore(snapshot)
  }

  public mutating func updateMap(_ update: (inout StateMap) -> Void) {}
}
