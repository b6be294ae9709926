import Testing
import WitanCrypto

@testable import Witan

/// The example application's operations, and its proofs from a replica that may be faulty.
struct ByteStoreTests {
  let network: Network
  var store = ByteStore()

  init() throws { network = try Network() }

  private func request(_ operations: [ByteStore.Operation]) -> Request {
    network.request(operations: operations.map(\.bytes))
  }

  /// Executes a request, and hashes the state as a checkpoint would.
  @discardableResult
  private mutating func run(_ operations: ByteStore.Operation...) throws -> [UInt8] {
    let result = store.apply(request(operations), in: network.header(after: nil))
    try store.state.commit()
    return result
  }

  @Test("Values of any length are stored and replaced", arguments: [1_024, 1_025, 60_000])
  mutating func longValues(size: Int) throws {
    let value = (0..<size).map { UInt8(truncatingIfNeeded: $0) }
    try run(.put(key: [1], value: value), .put(key: [2], value: value))
    #expect(try run(.put(key: [1], value: [1])) == value)
    #expect(try run(.get(key: [1])) == [1])
    #expect(try run(.get(key: [2])) == value)
  }

  // MARK: Proofs

  private func fault(
    _ key: [UInt8], _ finding: ByteStore.Finding, _ proof: [UInt8]
  ) -> Unproved? {
    do throws(Unproved) {
      try ByteStore.check(
        query: key, answer: finding.bytes, proof: proof,
        under: network.summary(at: 4, root: store.root))
      return nil
    } catch { return error }
  }

  private func proof(of key: [UInt8]) throws -> StateProof {
    try store.state.proving { try ByteStore.certifiedAnswer(to: key, in: $0) }.proof
  }

  @Test("Each kind of false proof is refused with its reason")
  mutating func falseProofs() throws {
    // Several leaves, and a value with a page of its own.
    for key in UInt8(0)..<20 { store[[2 * key]] = [UInt8](repeating: key, count: 1_000) }
    let value = [UInt8](repeating: 1, count: 5_000)
    try run(.put(key: [8], value: value))
    let (right, absence) = (try proof(of: [8]), try proof(of: [9]))
    #expect(fault([8], .value(value), right.encoded) == nil)
    #expect(fault([9], .absent, absence.encoded) == nil)
    #expect(fault([8], .value([1]), right.encoded) == .otherAnswer)
    #expect(fault([8], .absent, right.encoded) == .otherAnswer)
    #expect(fault([9], .value([]), absence.encoded) == .otherAnswer)
    // A page that is left out doesn't prove an absence.
    #expect(right.pages.count == 3)
    for page in right.pages {
      let rest = StateProof(right.pages.filter { $0 != page })
      #expect(fault([8], .absent, rest.encoded) == .incomplete)
    }
    #expect(fault([38], .absent, right.encoded) == .incomplete)
    for bytes in [[], [0], Array(right.encoded.dropLast()), right.encoded + [0]] {
      if case .malformed? = fault([8], .value(value), bytes) { continue }
      Issue.record("\(bytes.count) bytes aren't refused as malformed")
    }
    try run(.get(key: [8]))
    #expect(fault([8], .value(value), right.encoded) == .incomplete, "it is of another state")
  }

  @Test("A finding's bytes distinguish absence from an empty value")
  func findings() {
    for finding in [ByteStore.Finding.absent, .value([]), .value([0])] {
      #expect(ByteStore.Finding(finding.bytes) == finding)
    }
    for bytes in [[], [0, 0], [2]] as [[UInt8]] { #expect(ByteStore.Finding(bytes) == nil) }
  }
}
