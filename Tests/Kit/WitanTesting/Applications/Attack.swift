import Testing

/// Tests an application with random commands of named clients: first alone, then on 4 to 13 replicas
/// under random faults and Byzantine behaviour. Records an issue for the first failure, and if a kind of
/// command, event or alarm stays rare.
///
/// ```swift
/// let (admin, ada) = (TestClient("admin"), TestClient("ada"))
/// try await attack(
///   Bank(administrator: admin.key), clients: [admin, ada],
///   .invariant("no account is empty") { $0[Bank.balances.all].allSatisfy { $0.value > 0 } })
/// ```
///
/// If the application has a former revision, each run begins with that one, and then upgrades. The checks apply
/// from then on.
///
/// - Parameters:
///   - application: The expression is evaluated for each run.
///   - step: Chooses the next step in a state, or returns nil to leave it to the attack.
public func attack<App: ReplicatedApplication>(
  _ application: @autoclosure @escaping @Sendable () -> App,
  clients: [TestClient] = ["ada", "bob", "eve"], _ checks: Check<App>...,
  sourceLocation: SourceLocation = #_sourceLocation,
  step: (@Sendable (inout Draw, Sandbox<App>) throws -> Step<App>?)? = nil
) async throws {
  try await ApplicationAttacker(application, clients, checks, at: sourceLocation).search(
    step
  )
  .record(at: sourceLocation)
}

/// Runs fixed steps under all checks: alone, and then in a scenario if its text is given. The report of a
/// failure lists both.
public func attack<App: ReplicatedApplication>(
  _ application: @autoclosure @escaping @Sendable () -> App,
  clients: [TestClient] = ["ada", "bob", "eve"], _ checks: Check<App>..., steps: [Step<App>],
  scenario: String? = nil,
  sourceLocation: SourceLocation = #_sourceLocation
) async throws {
  try await ApplicationAttacker(application, clients, checks, at: sourceLocation).run(
    steps, in: scenario
  )
  .record(at: sourceLocation)
}

/// Runs an attack, and returns a report instead of recording an issue.
public func examineAttack<App: ReplicatedApplication>(
  _ application: @autoclosure @escaping @Sendable () -> App,
  clients: [TestClient] = ["ada", "bob", "eve"], _ checks: Check<App>...,
  sourceLocation: SourceLocation = #_sourceLocation,
  step: (@Sendable (inout Draw, Sandbox<App>) throws -> Step<App>?)? = nil
) async throws -> PropertyReport {
  try await ApplicationAttacker(application, clients, checks, at: sourceLocation).search(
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
  enum Action: Codable {
    case command(App.Command)
    case former(App.Former.Command)
  }

  public var sender: PublicKey
  private(set) var action: Action
  /// The alarms within this time are handled first.
  public var delay: Duration

  public init(by client: TestClient, _ command: App.Command, after delay: Duration = .zero) {
    self.init(by: client.key, command, after: delay)
  }

  /// The key must be that of one of the attack's clients.
  public init(by sender: PublicKey, _ command: App.Command, after delay: Duration = .zero) {
    self.sender = sender
    action = .command(command)
    self.delay = delay
  }

  /// A command of the former revision. The upgrade follows the last of these at the beginning.
  public init(
    by client: TestClient, former command: App.Former.Command, after delay: Duration = .zero
  ) {
    self.init(by: client.key, former: command, after: delay)
  }

  init(by sender: PublicKey, former command: App.Former.Command, after delay: Duration = .zero) {
    self.sender = sender
    action = .former(command)
    self.delay = delay
  }

  /// Checks see only steps after the upgrade, and only those have a command of this revision.
  public var command: App.Command {
    guard case .command(let command) = action else {
      preconditionFailure("the step is one of the former revision")
    }
    return command
  }

  var isEarly: Bool { if case .former = action { true } else { false } }

  /// The case of the command.
  var kind: String {
    switch action {
    case .command(let command): Kinds().name(of: command)
    case .former(let command): Kinds().name(of: command)
    }
  }

  /// The command of either revision.
  var value: any Codable & Sendable {
    switch action {
    case .command(let command): command
    case .former(let command): command
    }
  }

  var operation: [UInt8] { (try? CBOR.encode(value)) ?? [] }
}

extension StringProtocol {
  /// The text as bytes.
  public var utf8Bytes: [UInt8] { Array(utf8) }
}
