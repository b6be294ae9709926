import Witan

/// The code that carries frames between real nodes, for a cluster to run. A cluster without it
/// passes messages on as values, which is much faster.
package protocol SimulatedConnections: AnyObject, Sendable {
  /// Sends a frame, and returns the frames that arrive. Each end is a machine with the number of
  /// its restarts.
  func carry(
    _ frame: [UInt8], from sender: (machine: Int, life: UInt32),
    to receiver: (machine: Int, life: UInt32), isDamaged: Bool
  ) -> [[UInt8]]
}
