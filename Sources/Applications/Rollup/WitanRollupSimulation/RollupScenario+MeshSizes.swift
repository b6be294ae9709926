import WitanText

extension RollupScenario {
  /// The sizes of gossip meshes.
  public struct MeshSizes: Hashable, Sendable {
    /// The desired number of peers in a mesh (D).
    public var degree = 8
    /// The minimum (D_low).
    public var low = 6
    /// The maximum (D_high).
    public var high = 12
    /// The number of other peers that receive announcements (D_lazy).
    public var lazy = 6

    public init() {}
  }
}

extension RollupScenario.MeshSizes: CustomStringConvertible {
  /// D, D_low, D_high and D_lazy, like `8,6,12,6`.
  public var description: String { "\(degree),\(low),\(high),\(lazy)" }

  /// Parses `8,6,12,6`.
  init(parsing text: String) throws(WitanError) {
    var sizes: [Int] = []
    for part in text.split(separator: ",", omittingEmptySubsequences: false) {
      sizes.append(try Int(parsing: String(part), in: 0...10_000))
    }
    guard sizes.count == 4 else {
      throw WitanError("isn't a mesh", remedy: "give D, D_low, D_high and D_lazy, like 8,6,12,6")
    }
    self.init()
    degree = sizes[0]
    low = sizes[1]
    high = sizes[2]
    lazy = sizes[3]
  }
}

extension ValueKind where Value == RollupScenario.MeshSizes {
  static var mesh: ValueKind {
    ValueKind(
      placeholder: "D,LOW,HIGH,LAZY",
      parse: { (text) throws(WitanError) in try RollupScenario.MeshSizes(parsing: text) },
      format: { $0.description })
  }
}
