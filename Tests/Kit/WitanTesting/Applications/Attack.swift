import Testing

/// Tests an application with random commands of named clients: first alone, then on 4 to 13 replicas
/// under random faults and Byzantine behaviour. Records an issue for the first failure, and if a kind of
/// command never succeeds.
///
/// ```swift
/// let (admin, ada) = (TestClient("admin"), TestClient("ada"))
/// try await attack(
///   Bank(administrator: admin.key), clients: [admin, ada],
///   .invariant("no account is empty") { $0[Bank.balances.all].allSatisfy { $0.value > 0 } })
/// ```
///
/// - Parameters:
///   - application: The expression is evaluated for each run.
///   - former: An earlier revision. Each run then begins with it, demands that both programs behave
///     alike, and upgrades. The checks apply from then on.
///   - step: Chooses the next step in a state. By default that is ``Sandbox/randomStep(_:)``.
public func attack<App: ReplicatedApplication>(
  _ application: @autoclosure @escaping @Sendable () -> App,
  upgradingFrom former: (any ReplicatedApplication)? = nil,
  clients: [TestClient] = ["ada", "bob", "eve"], _ checks: Check<App>...,
  sourceLocation: SourceLocation = #_sourceLocation,
  step: @escaping @Sendable (inout Draw, Sandbox<App>) throws -> Step<App> = {
    try $1.randomStep(&$0)
  }
) async throws {
  try await ApplicationAttacker(application, former, clients, checks, at: sourceLocation).search(
    step
  )
  .record(at: sourceLocation)
}

/// Runs fixed steps under all checks, without a cluster. The report of a failure lists its steps.
public func attack<App: ReplicatedApplication>(
  _ application: @autoclosure @escaping @Sendable () -> App,
  upgradingFrom former: (any ReplicatedApplication)? = nil,
  clients: [TestClient] = ["ada", "bob", "eve"], _ checks: Check<App>..., steps: [Step<App>],
  sourceLocation: SourceLocation = #_sourceLocation
) async throws {
  try await ApplicationAttacker(application, former, clients, checks, at: sourceLocation).run(steps)
    .record(at: sourceLocation)
}

/// Runs an attack, and returns a report instead of recording an issue.
public func examineAttack<App: ReplicatedApplication>(
  _ application: @autoclosure @escaping @Sendable () -> App,
  upgradingFrom former: (any ReplicatedApplication)? = nil,
  clients: [TestClient] = ["ada", "bob", "eve"], _ checks: Check<App>...,
  sourceLocation: SourceLocation = #_sourceLocation,
  step: @escaping @Sendable (inout Draw, Sandbox<App>) throws -> Step<App> = {
    try $1.randomStep(&$0)
  }
) async throws -> PropertyReport {
  try await ApplicationAttacker(application, former, clients, checks, at: sourceLocation).search(
    step)
}

/// A client whose key follows from its name. The key is no secret.
public struct TestClient: Hashable, Sendable, ExpressibleByStringLiteral, CustomStringConvertible {
  public let name: String
  public let secret: Ed25519.SecretKey
  public var key: PublicKey { secret.publicKey }

  public init(_ name: String) {
    guard let secret = Ed25519.SecretKey(seed: SHA256.hash(name.utf8Bytes).bytes) else {
      preconditionFailure("libsodium can't start")
    }
    self.name = name
    self.secret = secret
  }

  public init(stringLiteral name: String) { self.init(name) }

  public var description: String { name }

  public static func == (a: Self, b: Self) -> Bool { a.key == b.key }

  public func hash(into hasher: inout Hasher) { hasher.combine(key) }
}

/// A command of a client, after some time has passed.
public struct Step<App: ReplicatedApplication>: Codable, Sendable {
  public var sender: PublicKey
  public var command: App.Command
  /// The alarms within this time are handled first.
  public var delay: Micros
  /// True if an attack with an upgrade runs it under the earlier revision.
  var isEarly: Bool?

  public init(by client: TestClient, _ command: App.Command, after delay: Micros = 0) {
    self.init(by: client.key, command, after: delay)
  }

  /// The key must be that of one of the attack's clients.
  public init(by sender: PublicKey, _ command: App.Command, after delay: Micros = 0) {
    self.sender = sender
    self.command = command
    self.delay = delay
  }

  /// The same step under the earlier revision. The upgrade follows the last of these at the beginning.
  public var beforeUpgrade: Step {
    var step = self
    step.isEarly = true
    return step
  }
}
