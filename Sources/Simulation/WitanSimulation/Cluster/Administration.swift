import Witan

/// The keys that govern a simulated network. They send each request once, and wait for no reply.
struct Administration: Sendable {
  let administrators: [Signer]
  /// Whether any change was approved.
  var isActive = false
  /// Whether random changes were proposed, so that clients have a reason to read the governance.
  var hasBallots = false
  /// The block that has removed each of the first followers.
  var removedFollowers: [ReplicaID: SequenceNumber] = [:]
  private var lastNumber: UInt64 = 0

  init(_ administrators: [Signer]) { self.administrators = administrators }

  /// A member's node numbers its own requests from the last one that ran, so the numbers of
  /// approvals follow the clock, like those of a real client.
  mutating func request(
    _ operation: [UInt8], by signer: Signer, from least: UInt64 = 0, expiry: SequenceNumber,
    chain: Digest
  ) -> Request {
    lastNumber = max(lastNumber + 1, least)
    return Request(
      number: lastNumber, expiry: expiry, operations: [operation], signer: signer, chain: chain)
  }
}
