import Witan

/// The messages on their way over authenticated links, each to one node. A ``Packet``, by contrast,
/// is shared by many receivers.
///
/// Links detect damaged messages and drop them. A *datagram* can be lost, duplicated and overtaken.
/// A *stream* is ordered and retransmits lost messages; it fails only if the link is cut, which the
/// sender learns.
struct Transport<Content: Sendable>: Sendable {
  struct Packet: Sendable {
    let content: Content
    let sender: Int
    let receiver: Int
    let size: Int
    var isStream = false
  }

  /// The interval between retransmissions of a stream.
  static var retransmission: Micros { .milliseconds(200) }
  /// The number of attempts before a stream fails.
  static var attempts: Int { 16 }

  private let kind: ScheduledEvent.Kind
  private var packets: [Packet?] = []
  private var free: [UInt32] = []
  /// The messages held by clogs, in order.
  private var held: [Packet] = []
  /// The arrival time of the last message on each stream. Used only for look-ups, so its order
  /// doesn't matter.
  private var streams: [UInt64: Micros] = [:]

  /// Creates a transport whose arrivals are events of this kind.
  init(_ kind: ScheduledEvent.Kind) { self.kind = kind }

  /// The number of messages on their way.
  var count: Int { packets.count - free.count + held.count }

  /// Sends a message; returns false if the link is cut or the stream failed.
  @discardableResult
  mutating func send(
    _ packet: Packet, at now: Micros, over network: inout Network, into queue: inout EventQueue
  ) -> Bool {
    guard !network.isCut(from: packet.sender, to: packet.receiver) else { return false }
    if packet.isStream { return stream(packet, at: now, over: &network, into: &queue) }
    let fate = fate(of: packet, at: now, over: &network)
    if fate.clog != nil {
      held.append(packet)
    } else if let arrival = fate.arrival, fate.flippedBit == nil {
      schedule(packet, at: arrival, into: &queue)
      if let echo = fate.echo { schedule(packet, at: echo, into: &queue) }
    }
    return true
  }

  private mutating func stream(
    _ packet: Packet, at now: Micros, over network: inout Network, into queue: inout EventQueue
  ) -> Bool {
    for attempt in 0..<Self.attempts {
      let departure = now + Self.retransmission * UInt64(attempt)
      let fate = fate(of: packet, at: departure, over: &network)
      if fate.clog != nil {
        held.append(packet)
        return true
      }
      guard let arrival = fate.arrival, fate.flippedBit == nil else { continue }
      let link = UInt64(packet.sender) << 32 | UInt64(packet.receiver)
      let inOrder = max(arrival, streams[link] ?? 0)
      streams[link] = inOrder
      schedule(packet, at: inOrder, into: &queue)
      return true
    }
    return false
  }

  private func fate(
    of packet: Packet, at departure: Micros, over network: inout Network
  ) -> Network.Fate {
    network.fate(
      of: network.nextMessage(from: packet.sender), from: packet.sender, to: packet.receiver,
      bytes: packet.size, at: departure)
  }

  /// Schedules an arrival regardless of the network's conditions.
  mutating func schedule(_ packet: Packet, at time: Micros, into queue: inout EventQueue) {
    let index = free.popLast() ?? UInt32(packets.count)
    if index == packets.count { packets.append(packet) } else { packets[Int(index)] = packet }
    queue.schedule(kind, node: packet.receiver, number: index, at: time)
  }

  /// Removes an arrived message; nil if its link was cut in the meantime.
  mutating func take(_ index: UInt32, over network: Network) -> Packet? {
    guard let packet = packets[Int(index)].take() else { return nil }
    free.append(index)
    return network.isCut(from: packet.sender, to: packet.receiver) ? nil : packet
  }

  /// Closes the streams of a link.
  mutating func close(_ a: Int, _ b: Int) {
    streams[UInt64(a) << 32 | UInt64(b)] = nil
    streams[UInt64(b) << 32 | UInt64(a)] = nil
  }

  /// Sends the held messages after the network was healed.
  mutating func release(
    at now: Micros, over network: inout Network, into queue: inout EventQueue
  ) {
    for packet in exchange(&held, with: []) { send(packet, at: now, over: &network, into: &queue) }
  }
}
