import Testing
import WitanCrypto

@testable import Witan

/// The example application's operations, and its proofs from a replica that may be faulty.
struct KeyValueStoreTests {
  let network: Network
  var store = KeyValueStore()

  init() throws { network = try Network() }

  private func request(_ operations: [KeyValueStore.Operation]) -> Request {
    network.request(operations: operations.map(\.bytes))
  }

  /// Executes a request, and hashes the state as a checkpoint would.
  @discardableResult
  private mutating func run(_ operations: KeyValueStore.Operation...) throws -> [UInt8] {
    let result = store.apply(request(operations), in: network.header(after: nil))
    try store.state.commit()
    return result
  }

  @Test("Deleting a key returns its value, and leaves nothing of it")
  mutating func delete() throws {
    try run(.put(key: [1], value: [7]), .put(key: [1, 0], value: []))
    #expect(try run(.delete(key: [1])) == [7])
    #expect(try run(.delete(key: [1])).isEmpty)
    #expect(store[[1]] == nil && store[[1, 0]] == [])
    #expect(try run(.put(key: [2], value: [8]), .delete(key: [2])) == [8])
    #expect(store.keys(withPrefix: []).keys == [[1, 0]])
  }

  @Test("Listings have the keys with a prefix in order, and each fits into a reply")
  mutating func list() throws {
    let keys = (UInt8(0)..<100).map { [0xFF, $0] + [UInt8](repeating: 9, count: 100) }
    for key in keys + [[], [0xFE, 0xFF]] { store[key] = [] }
    var (listed, next, count): ([[UInt8]], [UInt8]?, Int) = ([], [], 0)
    while let start = next, count < 10 {
      let result = try run(.list(prefix: [0xFF], from: start))
      #expect(result.count <= Parameters().replyByteLimit)
      let listing = try KeyValueStore.Listing(decoding: result)
      (listed, next, count) = (listed + listing.keys, listing.next, count + 1)
    }
    #expect(listed == keys && count == 4)
    #expect(store.keys(withPrefix: []).keys.starts(with: [[], [0xFE, 0xFF], keys[0]]))
    #expect(store.keys(withPrefix: [0xFE]).keys == [[0xFE, 0xFF]])
    #expect(store.keys(withPrefix: [7]) == KeyValueStore.Listing())
  }

  @Test("Values of any length are stored and replaced", arguments: [1_024, 1_025, 60_000])
  mutating func longValues(size: Int) throws {
    let value = (0..<size).map { UInt8(truncatingIfNeeded: $0) }
    try run(.put(key: [1], value: value), .put(key: [2], value: value))
    #expect(try run(.put(key: [1], value: [1])) == value)
    #expect(try run(.get(key: [1])) == [1])
    #expect(try run(.get(key: [2])) == value)
  }

  @Test("A key that is too long can't be written, and is absent")
  mutating func longKeys() throws {
    let longest = [UInt8](repeating: 1, count: KeyValueStore.keyLimit)
    let tooLong = longest + [1]
    #expect(store.admits(request([.put(key: longest, value: [7])])))
    #expect(!store.admits(request([.get(key: [1]), .put(key: tooLong, value: [])])))
    try run(.put(key: longest, value: [7]), .put(key: tooLong, value: [8]))
    #expect(try run(.get(key: tooLong)).isEmpty)
    #expect(try run(.delete(key: tooLong)).isEmpty)
    #expect(try run(.list(prefix: tooLong)) == KeyValueStore.Listing().encoded)
    #expect(store[longest] == [7] && store.keys(withPrefix: []).keys == [longest])
  }

  // MARK: Proofs

  private func fault(
    _ key: [UInt8], _ finding: KeyValueStore.Finding, _ proof: [UInt8]
  ) -> Unproved? {
    do throws(Unproved) {
      try KeyValueStore.check(
        query: key, answer: finding.bytes, proof: proof,
        under: network.summary(at: 4, root: store.root))
      return nil
    } catch { return error }
  }

  private func proof(of key: [UInt8]) throws -> StateProof {
    try store.state.proving { try KeyValueStore.certifiedAnswer(to: key, in: $0) }.proof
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
    for finding in [KeyValueStore.Finding.absent, .value([]), .value([0])] {
      #expect(KeyValueStore.Finding(finding.bytes) == finding)
    }
    for bytes in [[], [0, 0], [2]] as [[UInt8]] { #expect(KeyValueStore.Finding(bytes) == nil) }
  }
}
