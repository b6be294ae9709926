import Testing
import WitanNode
import WitanTesting

#if canImport(Registry)
  @testable import Registry
#endif

struct RegistryTests {
  private let ada = TestClient("ada")
  private let bob = TestClient("bob")
  private let digest = [UInt8](repeating: 7, count: 32)

  @Test func `a release is secret until its embargo ends`() throws {
    var registry = try Sandbox(Registry())
    try registry.submit(.claim(namespace: "swift"), by: ada)
    try registry.submit(
      .propose(namespace: "swift", version: "1.0", digest: digest, embargo: .days(7)), by: ada)
    #expect(
      try registry.submit(.approve(namespace: "swift", version: "1.0"), by: ada) == .embargoed)

    let embargoed = Registry.releases[where: \.stage, is: Pair("swift", .embargoed)]
    let published = Registry.log[where: \.digest, is: digest]
    #expect(try registry.read(embargoed, as: ada).count == 1)
    #expect(throws: AbortError.forbidden) { try registry.read(embargoed, as: bob) }
    #expect(registry[published].isEmpty)
    try registry.wait(.days(7))
    #expect(try registry.read(published, as: bob).map(\.value.version) == ["1.0"])
  }

  @Test func `anyone can check what was published`() async throws {
    let row = Registry.log[Pair("swift", "1.0")]
    let (genesis, absent, present) = try await withLocalNetwork(Registry()) {
      network in
      let client = try network.client()
      let absent = try await client.merkleProof(of: row)
      try await client.submit(atomically: [
        .claim(namespace: "swift"),
        .propose(namespace: "swift", version: "1.0", digest: digest, embargo: nil),
        .approve(namespace: "swift", version: "1.0"),
      ])
      return (network.genesis, absent, try await client.merkleProof(of: row))
    }
    let before = try absent.value(of: row, in: genesis)
    let after = try present.value(of: row, in: genesis)
    #expect(before.content == nil && after.content?.digest == digest && before.time < after.time)
  }

  @Test(.cases(12)) func `the registry keeps its promises`() async throws {
    @Sendable func staysRevoked(_ before: Sandbox<Registry>, _ after: Sandbox<Registry>) -> Bool {
      before[Registry.releases.all].filter { $0.value.status == .revoked }.allSatisfy {
        after[Registry.releases[$0.key]] == $0.value
      }
    }
    try await attack(
      Registry(),
      .rule("enough different members approve") { step, _, after in
        guard case .approve(let name, let version) = step.command,
          let release = after[Registry.releases[Pair(name, version)]], release.status != .pending
        else { return true }
        let members = Set(release.approvers).count { after[Registry.roles[Pair(name, $0)]] != nil }
        return members >= after[Registry.namespaces[name]]?.threshold ?? .max
      },
      .rule("a revocation is final") { staysRevoked($1, $2) },
      .alarmRule("a revocation is final", staysRevoked),
      .readers(of: Registry.releases) { reader, row, registry in
        registry[Registry.roles[Pair(row.key.first, reader)]] != nil
      },
      .examples(.setPolicy(namespace: "a", rule: "owners >= 1")))
  }
}
