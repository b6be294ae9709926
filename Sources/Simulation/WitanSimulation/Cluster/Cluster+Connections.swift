import Witan

/// The code that carries frames between real nodes, for a cluster to run. A cluster without it passes
/// messages on as values, which is much faster.
package protocol SimulatedConnections: AnyObject, Sendable {
  /// Sends a frame, and returns the frames that arrive. Each end is a machine with the number of its
  /// restarts.
  func carry(
    _ frame: [UInt8], from sender: (machine: Int, life: UInt32),
    to receiver: (machine: Int, life: UInt32), isDamaged: Bool
  ) -> [[UInt8]]
}

extension Cluster {
  /// Passes a packet of another machine through a connection.
  @inline(never)
  mutating func open(_ position: UInt32, at index: Int, over connections: any SimulatedConnections)
  {
    let frame: (bytes: [UInt8], isDamaged: Bool)
    switch packets.content(at: position) {
    case .message(let message): frame = (message.encoded, false)
    case .frame(let bytes): frame = (bytes, true)
    case .request, .query, .reply, .answer: return open(position, at: index)
    }
    let sender = packets[position].sender
    let arrived = connections.carry(
      frame.bytes, from: (sender, machines[sender].life), to: (index, machines[index].life),
      isDamaged: frame.isDamaged)
    for bytes in arrived {
      let copy = packets.add(.frame(bytes), from: sender, size: bytes.count)
      open(copy, at: index)
      packets.remove(copy)
    }
  }
}
