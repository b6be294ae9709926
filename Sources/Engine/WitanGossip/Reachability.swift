import WitanDraw

/// The kind of NAT that a node is behind.
public enum NATClass: UInt8, Hashable, Sendable, CaseIterable {
  /// No NAT: every node can connect.
  case open
  /// Accepts connections from nodes that it has called, and from nodes that call at the same time.
  case restricted
  /// Accepts no connections: its port differs for each destination.
  case symmetric
}

/// The paths by which nodes can reach each other.
///
/// | from, to | open | restricted | symmetric |
/// |---|---|---|---|
/// | open | direct | direct once called by it, else reversed | reversed |
/// | restricted | direct | direct once called by it, else punched | relayed |
/// | symmetric | direct | direct once called by it, else relayed | relayed |
///
/// All paths but the direct one need an open node that both are connected to.
public struct Reachability: Sendable {
  public enum Path: Hashable, Sendable {
    case direct
    /// A relay asks the other node to connect.
    case reversed(via: NodeIndex)
    /// Both nodes connect at the same time, as arranged by a relay.
    case punched(via: NodeIndex)
    /// A relay forwards all traffic.
    case relayed(via: NodeIndex)
    case none
  }

  /// The NAT of each node.
  public private(set) var classes: [NATClass]
  /// Pairs of nodes whose NAT accepts a connection. Never iterated, since its order isn't
  /// deterministic.
  private var doors: Set<UInt64> = []

  public init(_ classes: [NATClass]) { self.classes = classes }

  /// Assigns NATs at random: `probability` is that of any NAT, `share` that of a symmetric one
  /// among them.
  public init(count: Int, private probability: Double, symmetric share: Double, draw: Draw) {
    classes = (0..<count).map { node in
      var draw = draw.split("nat", UInt64(node))
      let isPrivate = draw.chance(probability)
      let isSymmetric = draw.chance(share)
      return isPrivate ? isSymmetric ? .symmetric : .restricted : .open
    }
  }

  private func door(of node: NodeIndex, for guest: NodeIndex) -> UInt64 {
    UInt64(UInt32(bitPattern: node.rawValue)) << 32 | UInt64(UInt32(bitPattern: guest.rawValue))
  }

  public func nat(of node: NodeIndex) -> NATClass? {
    classes.indices.contains(node.offset) ? classes[node.offset] : nil
  }

  /// Whether a direct connection is possible at present.
  public func canDial(_ caller: NodeIndex, _ callee: NodeIndex) -> Bool {
    guard caller != callee, nat(of: caller) != nil, let nat = nat(of: callee) else { return false }
    switch nat {
    case .open: return true
    case .restricted: return doors.contains(door(of: callee, for: caller))
    case .symmetric: return false
    }
  }

  /// The path to another node, through one of the relays that both are connected to. The choice
  /// depends on the pair of nodes, which spreads the load.
  public func path(
    from caller: NodeIndex, to callee: NodeIndex, relays: [NodeIndex]
  ) -> Path {
    guard caller != callee, let here = nat(of: caller), let there = nat(of: callee) else {
      return .none
    }
    if canDial(caller, callee) { return .direct }
    let fit = relays.filter { $0 != caller && $0 != callee && nat(of: $0) == .open }
    guard !fit.isEmpty else { return .none }
    // The sum is the same for both directions.
    let relay = fit[(caller.offset + callee.offset) % fit.count]
    if canDial(callee, caller) { return .reversed(via: relay) }
    return here == .restricted && there == .restricted
      ? .punched(via: relay) : .relayed(via: relay)
  }

  /// Records a connection attempt, which opens the NAT of a restricted caller for the reply.
  public mutating func dialled(_ caller: NodeIndex, _ callee: NodeIndex) {
    guard caller != callee, nat(of: caller) == .restricted, nat(of: callee) != nil else { return }
    doors.insert(door(of: caller, for: callee))
  }

  /// A restart closes the node's NAT.
  public mutating func restarted(_ node: NodeIndex) {
    let number = UInt64(UInt32(bitPattern: node.rawValue))
    doors = doors.filter { $0 >> 32 != number }
  }
}
