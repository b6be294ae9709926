extension FuzzTarget {
  /// The targets for Witan.
  public static let all: [FuzzTarget] = [
    decode, replica, viewChange, scanner, state, journal, rpc, queue, channel, segment, history,
  ]

  public static func named(_ name: String) -> FuzzTarget? { all.first { $0.name == name } }
}
