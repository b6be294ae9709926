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

  enum Status: String, OrderedKey { case pending, embargoed, published, revoked }

  enum CommandError: String, Codable, Error {
    case invalid, taken, forbidden, unknown, wrongStatus, twice
  }
  typealias Failure = CommandError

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
  func apply(_ command: Command, in tx: inout Transaction) throws -> Status? {
    switch command {
    case .claim(let name):
      guard Self.isName(name) else { throw CommandError.invalid }
      guard try tx[Self.namespaces[name]] == nil else { throw CommandError.taken }
      try tx.set(Self.namespaces[name], to: Namespace())
      try tx.set(Self.roles[Pair(name, tx.sender)], to: .owner)
    case .grant(let name, let member, let role):
      // Owners can't change their own roles, so one always stays.
      guard try senderRole(in: name, tx) == .owner, member != tx.sender else {
        throw CommandError.forbidden
      }
      try tx.set(Self.roles[Pair(name, member)], to: role)
    case .dismiss(let name, let member):
      guard try senderRole(in: name, tx) == .owner, member != tx.sender else {
        throw CommandError.forbidden
      }
      guard try tx[Self.roles[Pair(name, member)]] != nil else { throw CommandError.unknown }
      try tx.delete(Self.roles[Pair(name, member)])
    case .setThreshold(let name, let threshold):
      guard try senderRole(in: name, tx) == .owner else { throw CommandError.forbidden }
      guard (1...16).contains(threshold) else { throw CommandError.invalid }
      try tx.update(Self.namespaces[name]) { $0.threshold = threshold }
    case .setPolicy(let name, let rule):
      guard try senderRole(in: name, tx) == .owner else { throw CommandError.forbidden }
      try tx.update(Self.namespaces[name]) { $0.rule = rule }
    case .propose(let name, let version, let digest, let embargo):
      guard try senderRole(in: name, tx) != nil else { throw CommandError.forbidden }
      guard Self.isName(version), digest.count == 32, embargo ?? .zero <= .days(90) else {
        throw CommandError.invalid
      }
      guard try tx[Self.releases[Pair(name, version)]] == nil else { throw CommandError.taken }
      let release = Release(
        namespace: name, version: version, digest: digest, time: tx.now + (embargo ?? .zero))
      try tx.set(Self.releases[Pair(name, version)], to: release)
      return .pending
    case .approve(let name, let version): return try approve(Pair(name, version), in: &tx)
    case .revoke(let name, let version): return try revoke(Pair(name, version), in: &tx)
    }
    return nil
  }

  private func approve(_ id: Release.ID, in tx: inout Transaction) throws -> Status {
    guard try senderRole(in: id.first, tx) != nil else { throw CommandError.forbidden }
    guard var release = try tx[Self.releases[id]] else { throw CommandError.unknown }
    guard release.status == .pending else { throw CommandError.wrongStatus }
    guard !release.approvers.contains(tx.sender) else { throw CommandError.twice }
    // The approval of a member who was dismissed since no longer counts.
    try release.approvers.removeAll { try tx[Self.roles[Pair(id.first, $0)]] == nil }
    release.approvers.append(tx.sender)
    if try isApproved(release, in: tx.state) { release.status = .embargoed }
    try tx.set(Self.releases[id], to: release)
    guard release.status == .embargoed else { return .pending }
    guard release.time <= tx.now else {
      try tx.wake(at: release.time, with: id)
      return .embargoed
    }
    try wake(id, in: &tx)
    return .published
  }

  private func revoke(_ id: Release.ID, in tx: inout Transaction) throws -> Status {
    guard try senderRole(in: id.first, tx) == .owner else { throw CommandError.forbidden }
    guard let release = try tx[Self.releases[id]] else { throw CommandError.unknown }
    guard release.status != .revoked else { throw CommandError.wrongStatus }
    try tx.update(Self.releases[id]) { $0.status = .revoked }
    if release.status == .published {
      try tx.update(Self.log[id]) { $0.status = .revoked }
      try tx.emit(.revoked(namespace: id.first, version: id.second))
    }
    return .revoked
  }

  /// Publishes a release, unless it was revoked during its embargo.
  func wake(_ id: Release.ID, in tx: inout Transaction) throws {
    guard var release = try tx[Self.releases[id]], release.status == .embargoed else { return }
    release.status = .published
    release.time = tx.now
    try tx.set(Self.releases[id], to: release)
    try tx.set(Self.log[id], to: release)
    try tx.emit(.published(namespace: id.first, version: id.second))
  }

  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) throws -> Bool {
    let namespace = rows.first(in: Self.releases) ?? rows.first(of: \.stage, in: Self.releases)
    guard let name = namespace else { return false }
    return try state[Self.roles[Pair(name, reader)]] != nil
  }

  func mayReceive(_ event: Event, by reader: PublicKey, in state: Snapshot) -> Bool { true }

  private func senderRole(in namespace: String, _ tx: Transaction) throws -> Role? {
    try tx[Self.roles[Pair(namespace, tx.sender)]]
  }

  private static func isName(_ text: String) -> Bool {
    (1...48).contains(text.utf8.count)
      && text.utf8.allSatisfy("abcdefghijklmnopqrstuvwxyz0123456789.-".utf8.contains)
  }
}

extension Registry {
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

  private func isApproved(_ release: Release, in state: Snapshot) throws -> Bool {
    let approvals = release.approvers.count
    guard let namespace = try state[Self.namespaces[release.namespace]],
      approvals >= namespace.threshold
    else { return false }
    guard let rule = namespace.rule else { return true }
    let owners = try release.approvers.count {
      try state[Self.roles[Pair(release.namespace, $0)]] == .owner
    }
    // The owners choose the rule, and a longer one takes longer to evaluate.
    try state.spend(rule.utf8.count / 2)
    return (try? Self.term(rule).holds(["owners": owners, "approvals": approvals])) == true
  }
}
