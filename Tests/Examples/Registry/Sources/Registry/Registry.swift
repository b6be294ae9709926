import WitanClient
import WitanProofs

/// A registry of software releases. Several members of a namespace must approve a release, which may stay secret
/// until its embargo ends. Then anyone can prove that it was published, or revoked.
struct Registry: ReplicatedApplication {
  enum Command: Codable {
    /// Makes the sender the owner of a new namespace.
    case claim(namespace: String)
    case grant(namespace: String, member: PublicKey, role: Role)
    case dismiss(namespace: String, member: PublicKey)
    /// Sets the number of approvals that a release needs.
    case setThreshold(namespace: String, threshold: Int)
    /// Adds a condition on them, such as `owners >= 1 || approvals >= 3`.
    case setPolicy(namespace: String, rule: String)
    case propose(namespace: String, version: String, digest: [UInt8], embargo: Duration?)
    case approve(namespace: String, version: String)
    case revoke(namespace: String, version: String)
  }

  enum Role: String, Codable { case owner, maintainer }

  enum Status: String, Codable { case pending, embargoed, published, revoked }

  enum Denied: String, Codable, Error {
    case invalid, taken, forbidden, unknown, wrongStatus, twice
  }

  enum Event: Codable, Equatable {
    case published(namespace: String, version: String)
    case revoked(namespace: String, version: String)
  }

  struct Namespace: Codable, Equatable {
    var threshold = 1
    var rule: String?
  }

  struct Release: Codable, Equatable {
    /// The namespace and the version.
    typealias ID = Pair<String, String>

    let namespace: String
    let version: String
    /// The SHA-256 of its archive.
    let digest: [UInt8]
    /// The end of its embargo, and later the time of its publication.
    var time: Timestamp
    var approvers: [PublicKey] = []
    var status = Status.pending

    var stage: Pair<String, Status> { Pair(namespace, status) }
  }

  static let namespaces = Table<String, Namespace>("namespaces", .public)
  static let roles = Table<Pair<String, PublicKey>, Role>("roles", .public)
  /// All releases, for the members of their namespaces.
  static let releases = Table<Release.ID, Release>("releases").indexed(by: \.stage, "stage")
  /// The releases that have been published.
  static let log = Table<Release.ID, Release>("log", .public)
    .indexed(by: \.digest, "digest").indexed(by: \.time, "time")

  static let settings = Settings(name: "registry", tables: [namespaces, roles, releases, log])

  /// A command about a release replies with its new status.
  func apply(_ command: Command, in tx: inout Transaction) throws(Denied) -> Status? {
    switch command {
    case .claim(let name):
      guard Self.isName(name) else { throw .invalid }
      guard tx[Self.namespaces[name]] == nil else { throw .taken }
      tx[Self.namespaces[name]] = Namespace()
      tx[Self.roles[Pair(name, tx.sender)]] = .owner
    case .grant(let name, let member, let role):
      // Owners can't change their own roles, so one always stays.
      guard senderRole(in: name, tx) == .owner, member != tx.sender else { throw .forbidden }
      tx[Self.roles[Pair(name, member)]] = role
    case .dismiss(let name, let member):
      guard senderRole(in: name, tx) == .owner, member != tx.sender else { throw .forbidden }
      guard tx[Self.roles[Pair(name, member)]] != nil else { throw .unknown }
      tx[Self.roles[Pair(name, member)]] = nil
    case .setThreshold(let name, let threshold):
      guard senderRole(in: name, tx) == .owner else { throw .forbidden }
      guard (1...16).contains(threshold) else { throw .invalid }
      tx[Self.namespaces[name]]?.threshold = threshold
    case .setPolicy(let name, let rule):
      guard senderRole(in: name, tx) == .owner else { throw .forbidden }
      tx[Self.namespaces[name]]?.rule = rule
    case .propose(let name, let version, let digest, let embargo):
      guard senderRole(in: name, tx) != nil else { throw .forbidden }
      guard Self.isName(version), digest.count == 32, embargo ?? .zero <= .days(90) else {
        throw .invalid
      }
      guard tx[Self.releases[Pair(name, version)]] == nil else { throw .taken }
      tx[Self.releases[Pair(name, version)]] = Release(
        namespace: name, version: version, digest: digest, time: tx.now + (embargo ?? .zero))
      return .pending
    case .approve(let name, let version): return try approve(Pair(name, version), in: &tx)
    case .revoke(let name, let version): return try revoke(Pair(name, version), in: &tx)
    }
    return nil
  }

  private func approve(_ id: Release.ID, in tx: inout Transaction) throws(Denied) -> Status {
    guard senderRole(in: id.first, tx) != nil else { throw .forbidden }
    guard var release = tx[Self.releases[id]] else { throw .unknown }
    guard release.status == .pending else { throw .wrongStatus }
    guard !release.approvers.contains(tx.sender) else { throw .twice }
    // The approval of a member who was dismissed since no longer counts.
    release.approvers.removeAll { tx[Self.roles[Pair(id.first, $0)]] == nil }
    release.approvers.append(tx.sender)
    if isApproved(release, in: tx.state) { release.status = .embargoed }
    tx[Self.releases[id]] = release
    guard release.status == .embargoed else { return .pending }
    guard release.time <= tx.now else {
      tx.wake(at: release.time, with: id)
      return .embargoed
    }
    wake(id, in: &tx)
    return .published
  }

  private func revoke(_ id: Release.ID, in tx: inout Transaction) throws(Denied) -> Status {
    guard senderRole(in: id.first, tx) == .owner else { throw .forbidden }
    guard let release = tx[Self.releases[id]] else { throw .unknown }
    guard release.status != .revoked else { throw .wrongStatus }
    tx[Self.releases[id]]?.status = .revoked
    if release.status == .published {
      tx[Self.log[id]]?.status = .revoked
      tx.emit(.revoked(namespace: id.first, version: id.second))
    }
    return .revoked
  }

  /// Publishes a release, unless it was revoked during its embargo.
  func wake(_ id: Release.ID, in tx: inout Transaction) {
    guard var release = tx[Self.releases[id]], release.status == .embargoed else { return }
    release.status = .published
    release.time = tx.now
    tx[Self.releases[id]] = release
    tx[Self.log[id]] = release
    tx.emit(.published(namespace: id.first, version: id.second))
  }

  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool {
    let namespace = rows.first(in: Self.releases) ?? rows.first(of: \.stage, in: Self.releases)
    guard let name = namespace else { return false }
    return state[Self.roles[Pair(name, reader)]] != nil
  }

  func mayReceive(_ event: Event, by reader: PublicKey, in state: Snapshot) -> Bool { true }

  private func senderRole(in namespace: String, _ tx: Transaction) -> Role? {
    tx[Self.roles[Pair(namespace, tx.sender)]]
  }

  private static func isName(_ text: String) -> Bool {
    (1...48).contains(text.utf8.count)
      && text.utf8.allSatisfy("abcdefghijklmnopqrstuvwxyz0123456789.-".utf8.contains)
  }
}

extension Registry: ProofPolicy {
  /// The replicas accept a policy only if it never lets a lone maintainer publish.
  func claims(for command: Command) throws -> [Claim] {
    guard case .setPolicy(_, let text) = command else { return [] }
    let rule = try Self.term(text)
    let owners = Term.int("owners")
    let approvals = Term.int("approvals")
    let claim = try Claim("no lone maintainer", budget: 100_000) {
      Assume(owners >= 0 && approvals >= owners && rule)
      Prove(owners >= 1 || approvals >= 2)
    }
    return [claim]
  }

  private static func term(_ rule: String) throws -> Term {
    try Term(condition: rule, over: ["owners", "approvals"])
  }

  private func isApproved(_ release: Release, in state: Snapshot) -> Bool {
    let approvals = release.approvers.count
    guard let namespace = state[Self.namespaces[release.namespace]],
      approvals >= namespace.threshold
    else { return false }
    guard let rule = namespace.rule else { return true }
    let owners = release.approvers.count {
      state[Self.roles[Pair(release.namespace, $0)]] == .owner
    }
    return (try? Self.term(rule).holds(["owners": owners, "approvals": approvals])) == true
  }
}
