import Testing
import WitanCrypto

@testable import Witan

/// An invalid genesis is refused with the reason and the valid range.
struct GenesisTests {
  private let authority = SimulatedAuthority(seed: 1)

  private func member(_ id: UInt32, key: UInt64? = nil, power: VotingPower = 1) -> Member {
    Member(
      id: ReplicaID(id), key: authority.signer(key ?? UInt64(id)).publicKey, power: power)
  }

  private func reason(
    members: [Member]? = nil, name: String = "x", application: [UInt8] = [],
    _ change: (inout Parameters) -> Void = { _ in }
  ) -> String? {
    var parameters = Parameters()
    change(&parameters)
    do throws(GenesisError) {
      _ = try Genesis(
        name: name, members: members ?? [member(0)], parameters: parameters,
        applicationData: application)
      return nil
    } catch {
      return error.description
    }
  }

  private func expect(
    _ expected: String?, sourceLocation: SourceLocation = #_sourceLocation,
    _ change: (inout Parameters) -> Void
  ) {
    let found = reason(change)
    #expect(found == expected, sourceLocation: sourceLocation)
  }

  @Test("Members, name and application data must be within their limits")
  func members() {
    #expect(reason(members: []) == "there are no members; add at least one")
    #expect(
      reason(members: [member(0), member(1, power: 0)])
        == "r1 has no voting power; give it at least 1, or remove it")
    let large = VotingPower(VotingPower.totalLimit.rawValue)
    #expect(reason(members: [member(0, power: large)]) == nil)
    let overflow = "the total voting power exceeds 4611686018427387903; scale it down"
    #expect(reason(members: [member(0, power: large), member(1)]) == overflow)
    #expect(reason(members: [member(0, power: VotingPower(.max)), member(1)]) == overflow)
    #expect(
      reason(members: (0..<4).map { member($0, power: VotingPower(1 << 63)) }) == overflow)
    #expect(
      reason(members: [member(0), member(7, key: 0)])
        == "r7 has the same key as another member; give each member its own key")
    #expect(
      reason(members: [member(3), member(0), member(3, key: 9)])
        == "r3 is listed twice; give each member its own ID")
    #expect(
      reason(members: (0..<4_097).map { member($0) })
        == "4097 members exceed the limit of 4096")

    #expect(reason(name: String(repeating: "n", count: 256)) == nil)
    #expect(
      reason(name: String(repeating: "é", count: 129))
        == "the name has 258 bytes; at most 256 are allowed")
    #expect(reason(application: Array(repeating: 0, count: 65_536)) == nil)
    #expect(
      reason(application: Array(repeating: 0, count: 65_537))
        == "the application's data has 65537 bytes; at most 65536 are allowed")
  }

  @Test("Each parameter must be within its range (OSDI §4.3)")
  func ranges() {
    let interval = "checkpoint-interval must be from 1 to 65536 sequences"
    expect(interval) { $0.checkpointInterval = 0 }
    expect(interval) { $0.checkpointInterval = 65_537 }
    expect(interval) { $0.checkpointInterval = .max }
    let window = "window must be at least two checkpoint intervals and at most 65536"
    expect(nil) { $0.window = 128 }
    expect(window) { $0.window = 127 }
    expect(window) { $0.window = 0 }
    expect(window) { $0.window = 65_537 }
    let epoch = "epoch-length must be a multiple of checkpoint-interval, or 0 for never"
    expect(nil) { $0.epochLength = 640 }
    expect(epoch) { $0.epochLength = 1 }
    expect(epoch) { $0.epochLength = .max }

    let requests = "block-request-limit must be from 1 to 65536"
    expect(requests) { $0.blockRequestLimit = 0 }
    expect(requests) { $0.blockRequestLimit = 65_537 }
    let bytes = "block-byte-limit must be from 1 to 8388608 bytes"
    expect(bytes) { $0.blockByteLimit = 0 }
    expect(bytes) { $0.blockByteLimit = 8_388_609 }
    let request = "request-byte-limit must be from 328 to block-byte-limit"
    expect(request) { $0.requestByteLimit = 327 }
    expect(request) { $0.blockByteLimit = 65_535 }
    expect("session-limit must be at least 1") { $0.sessionLimit = 0 }
    expect(nil) { $0.sessionLimit = .max }
    let horizon = "session-horizon must be from window to 2^40 sequences"
    expect(horizon) { $0.sessionHorizon = 127 }
    expect(nil) { $0.sessionHorizon = 128 }
    expect(horizon) { $0.sessionHorizon = 1 << 40 + 1 }

    let viewTimeout =
      "view-timeout must be at least minimum-view-timeout (itself above 0) and at most maximum-view-timeout, "
      + "and that at most a day"
    expect(viewTimeout) { ($0.minimumViewTimeout, $0.batchDelay) = (.zero, .zero) }
    expect(viewTimeout) { $0.viewTimeout = .milliseconds(199) }
    expect(viewTimeout) { $0.viewTimeout = .seconds(121) }
    expect(viewTimeout) { $0.maximumViewTimeout = .seconds(86_401) }
    expect(viewTimeout) { $0.maximumViewTimeout = Duration(Micros(.max)) }
    expect("batch-delay must be at most minimum-view-timeout") {
      $0.batchDelay = .milliseconds(201)
    }
  }

  @Test("An encoded genesis is refused for the same reasons, or for a name that isn't UTF-8")
  func reading() throws {
    var genesis = try Network(2).genesis.encoded
    let window = Parameters().window.littleEndian
    let bytes = withUnsafeBytes(of: window) { Array($0) }
    let index = try #require(
      genesis.indices.dropLast(8).first { Array(genesis[$0..<$0 + 8]) == bytes })
    genesis[index] = 1
    #expect(
      throws: FormatError.impossible(.parameter(.window)), "the window is too small"
    ) { try Genesis(decoding: genesis) }

    var writer = ByteWriter()
    writer.write([member(1, power: 0)])
    writer.write(Membership.creditLimit)
    writer.write(false)
    #expect(throws: FormatError.impossible(.membership(.zeroPower(1)))) {
      try Membership(decoding: writer.bytes)
    }
    #expect(throws: FormatError.impossible(.membership(.empty))) {
      try Membership(decoding: [UInt8](repeating: 0, count: 4 + 32))
    }
    writer.reset()
    writer.write([member(1), member(0)])
    writer.write(Digest.zero)
    #expect(throws: FormatError.notCanonical("membership")) {
      try Membership(decoding: writer.bytes)
    }

    genesis = try Network(1).genesis.encoded
    genesis[5] = 0xff
    #expect(throws: FormatError.invalid("genesis' name")) { try Genesis(decoding: genesis) }
  }

  @Test("Every field changes the digest")
  func identity() throws {
    let members = [member(0), member(1)]
    var parameters = Parameters()
    parameters.batchDelay = .microseconds(1)
    let all = try [
      Genesis(name: "a", members: members), Genesis(name: "b", members: members),
      Genesis(name: "a", members: [member(0), member(1, power: 2)]),
      Genesis(name: "a", members: members, parameters: parameters),
      Genesis(name: "a", members: members, applicationRoot: SHA256.hash([])),
      Genesis(name: "a", members: members, applicationData: [0]),
      Genesis(name: "a", members: members, applicationName: "a"),
      Genesis(name: "a", members: members, timestamp: 1),
    ]
    #expect(Set(all.map(\.digest)).count == all.count)
    #expect(
      try Genesis(name: "a", members: members.reversed()).digest == all[0].digest,
      "the order in which members are named makes no difference")
  }
}
