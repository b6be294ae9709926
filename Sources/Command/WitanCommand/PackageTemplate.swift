import WitanSystem
import WitanText

/// The files that `witan new` writes. `.ci/checks/external` builds them, and follows their README.
struct PackageTemplate {
  /// `tool-shed`
  let program: String
  /// `ToolShed`
  private let type: String
  private let clone: String

  /// Names that the package's code needs for something else.
  private static let takenNames: Set = [
    "Any", "Bool", "Codable", "Command", "CommandError", "Dispatch", "Done", "Equatable", "Error",
    "Event", "Failure", "Foundation",
    "Int", "Item", "Observation", "Protocol", "PublicKey", "Sandbox", "Self", "Settings",
    "Snapshot", "String", "Swift", "Synchronization", "Table",
    "Test", "TestClient", "Testing", "Timestamp", "Transaction", "Type",
  ]

  init(name: String, clone: String) throws(WitanError) {
    guard name.count <= 32, name.wholeMatch(of: /[A-Za-z][A-Za-z0-9]*(-[A-Za-z0-9]+)*/) != nil
    else {
      throw WitanError(
        "\(name.quoted) can't name a program",
        remedy: "give up to 32 letters, digits and hyphens, like tool-shed")
    }
    program = name.lowercased()
    type = name.split(separator: "-").map { $0.prefix(1).uppercased() + $0.dropFirst() }.joined()
    self.clone = clone
    // SwiftPM tells packages apart by the names of their folders.
    guard !Self.takenNames.contains(type), !program.hasPrefix("witan"),
      !clone.lowercased().hasSuffix("/\(program)")
    else {
      throw WitanError(
        "Swift or Witan uses the name \(type)", remedy: "give another, like my-\(program)")
    }
  }

  /// The clone's build folder, in which Witan is compiled already.
  private var buildFolder: String {
    let path = "\(clone)/.build"
    let isPlain = path.allSatisfy { $0.isLetter || $0.isNumber || "/._-".contains($0) }
    return isPlain ? path : "'\(path.replacing("'", with: #"'\''"#))'"
  }

  var testCommand: String { "swift test --scratch-path \(buildFolder)" }

  /// The paths of the files, and their texts without the last line break.
  func files() throws -> [(path: String, text: String)] {
    let own: KeyValuePairs = [
      "README.md": readme, "Package.swift": manifest, "Sources/\(type)/\(type).swift": application,
      "Tests/\(type)Tests/\(type)Tests.swift": tests,
      ".gitignore": ".build\n/net\n/deploy/\(program)\n*.key",
    ]
    return try own.map { ($0.key, $0.value) }
      + ["witan.service", "Containerfile", "compose.yaml"].map { name in
        let text = try TextFile.read("\(clone)/.ci/deploy/\(name)", limit: 1 << 20).dropLast()
        return (
          "deploy/\(name.replacing("witan", with: program))",
          String(text.replacing("witan", with: program))
        )
      }
  }

  private var manifest: String {
    """
    // swift-tools-version: 6.3
    import PackageDescription

    let package = Package(
      name: "\(type)",
      platforms: [.macOS(.v15)],
      products: [.executable(name: "\(program)", targets: ["\(type)"])],
      dependencies: [.package(name: "Witan", path: \(clone.debugDescription))],
      targets: [
        .executableTarget(
          name: "\(type)", dependencies: [.product(name: "WitanProgram", package: "Witan")]),
        .testTarget(
          name: "\(type)Tests",
          dependencies: [
            "\(type)",
            .product(name: "WitanProgram", package: "Witan"),
            .product(name: "WitanTesting", package: "Witan"),
          ]),
      ]
    )
    """
  }

  private var application: String {
    #"""
    import WitanProgram

    /// Equipment that several organisations share. Anyone can reserve a free item for up to 30 days.
    @main struct \#(type): ApplicationProgram {
      enum Command: Codable {
        case add(item: String)
        case reserve(item: String, days: Int)
        case release(item: String)
      }

      enum CommandError: String, Codable, Error { case forbidden, invalid, unknown, taken }
      typealias Failure = CommandError

      enum Event: Codable { case freed(item: String) }

      struct Item: Codable, Equatable {
        var holder: PublicKey?
        var until: Timestamp?
      }

      static let items = Table<String, Item>("items", .public).indexed(by: \.holder, "holder")
      static let settings = Settings(name: "\#(program)", tables: [items])

      /// The key that may add items. The network's genesis names it.
      let owner: PublicKey

      /// Every replica runs this for each command. A throw undoes all that the command did.
      /// If a client can choose how much a command computes, pay for that first: `try tx.spend(n)`.
      func apply(_ command: Command, in tx: inout Transaction) throws -> Done {
        switch command {
        case .add(let name):
          guard tx.sender == owner else { throw CommandError.forbidden }
          guard (1...64).contains(name.utf8.count) else { throw CommandError.invalid }
          guard try tx[Self.items[name]] == nil else { throw CommandError.taken }
          try tx.set(Self.items[name], to: Item())
        case .reserve(let name, let days):
          guard (1...30).contains(days) else { throw CommandError.invalid }
          guard let item = try tx[Self.items[name]] else { throw CommandError.unknown }
          guard item.holder == nil else { throw CommandError.taken }
          let until = tx.now + .days(days)
          try tx.set(Self.items[name], to: Item(holder: tx.sender, until: until))
          try tx.wake(at: until, with: name)
        case .release(let name):
          guard try tx[Self.items[name]]?.holder == tx.sender else { throw CommandError.forbidden }
          try free(name, in: &tx)
        }
        return Done()
      }

      /// Ends a reservation. Alarms can't be cancelled, so the item may have been reserved again.
      func wake(_ name: String, in tx: inout Transaction) throws {
        guard try tx[Self.items[name]]?.until ?? .distantFuture <= tx.now else { return }
        try free(name, in: &tx)
      }

      func mayReceive(_ event: Event, by reader: PublicKey, in state: Snapshot) -> Bool { true }

      private func free(_ name: String, in tx: inout Transaction) throws {
        try tx.set(Self.items[name], to: Item())
        try tx.emit(.freed(item: name))
      }
    }
    """#
  }

  private var tests: String {
    #"""
    import Testing
    import WitanTesting

    // Importing the type by its name prefers it to any of Witan's with the same name.
    @testable import struct \#(type).\#(type)

    let owner = TestClient("owner")
    let ada = TestClient("ada")
    let bob = TestClient("bob")
    let items = \#(type).items

    /// A sandbox runs the application without a network, and has a clock that the test moves.
    @Test func `a reservation ends by itself`() throws {
      var state = try Sandbox(\#(type)(owner: owner.key))
      try state.submit(.add(item: "crane"), by: owner)
      try state.submit(.reserve(item: "crane", days: 2), by: ada)
      #expect(state[items[where: \.holder, is: ada.key]].map(\.key) == ["crane"])
      #expect(throws: \#(type).CommandError.taken) {
        try state.submit(.reserve(item: "crane", days: 1), by: bob)
      }
      try state.wait(.days(2))
      try state.submit(.reserve(item: "crane", days: 1), by: bob)
    }

    /// An attack invents commands, and tries to break each promise with them.
    @Test func `the application keeps its promises`() async throws {
      try await attack(
        \#(type)(owner: owner.key), clients: [owner, ada, bob],
        .invariant("no reservation outlasts its time") { state in
          state[items.all].allSatisfy { $0.value.until ?? .distantFuture > state.now }
        },
        .rule("only its holder changes a reservation") { step, before, after in
          before[items.all].allSatisfy { name, item in
            after[items[name]] == item || item.holder == nil || item.holder == step.sender
          }
        },
        .alarmRule("no reservation ends early") { before, after in
          before[items.all].allSatisfy { name, item in
            after[items[name]] == item || item.until ?? .distantFuture <= after.now
          }
        }
      ) { draw, state in
        // Random values rarely meet. So most steps use the items that exist, and few small numbers.
        // With nil, the attack chooses the step, and also tries hostile values.
        guard draw.chance(0.7), let client = draw.pick(state.clients) else { return nil }
        guard let (name, item) = draw.pick(state[items.all]) else {
          return Step(by: owner, .add(item: "a"))
        }
        guard let holder = item.holder else {
          return Step(by: client, .reserve(item: name, days: draw.integer(in: 1...3)))
        }
        return Step(by: holder, .release(item: name), after: .days(draw.integer(in: 0...2)))
      }
    }
    """#
  }

  private var readme: String {
    """
    # \(type)

    An application on Witan. Its rules are in `Sources/\(type)/\(type).swift`, and its promises are in the tests.

    ## Run it

    These commands build in the folder of Witan's clone, where the engine is compiled already. Without `--scratch-path`, the first
    build takes some minutes. It needs the libraries that `\(clone)/.ci/setup` installs.

    ```sh
    swift build --scratch-path \(buildFolder) && PATH=\(buildFolder)/debug:$PATH
    \(program) cluster --data net &
    until \(program) client --cluster net status 2>/dev/null; do sleep 1; done
    ```

    That starts four nodes, of which one may crash or lie, and prints the addresses of their live pages. Calls without
    `--key` are signed by the cluster's owner.

    ```sh
    \(program) keygen --out ada.key
    \(program) client --cluster net call '{"add": {"item": "crane"}}'
    \(program) client --cluster net --key ada.key call '{"reserve": {"item": "crane", "days": 2}}'
    \(program) client --cluster net list items --index holder ada.key
    ```

    Ada can prove her reservation to anyone who has the network's genesis, even after the nodes have stopped:

    ```sh
    \(program) client --cluster net merkle-proof items crane --out crane.proof
    kill %1
    \(program) client --genesis net/genesis verify crane.proof
    ```

    A network's rules change only by an upgrade. While you develop, delete `net` after you change them.

    ## Ship it

    All members must compute the same results, so they need the same version of Swift's libraries. This builds a program that contains them:

    ```sh
    swift build --configuration release --static-swift-stdlib
    ```

    The folder `deploy` has a systemd unit, a container file, and a Compose file for four nodes. Copy `.build/release/\(program)` there
    before you build an image.

    ## Break it

    `\(testCommand)` runs a unit test and an attack.
    Now delete this line from `wake`, and run it again:

    ```swift
    guard try tx[Self.items[name]]?.until ?? .distantFuture <= tx.now else { return }
    ```

    The unit test still passes. The attack finds that the alarm of a released reservation ends the next one, and prints
    steps like these:

    ```text
    Step(by: owner, .add(item: "a")),
    Step(by: ada, .reserve(item: "a", days: 1)),
    Step(by: ada, .release(item: "a")),
    Step(by: ada, .reserve(item: "a", days: 2)),
    an alarm broke the rule "no reservation ends early"
    ```

    ## Go on

    * [Applications](<\(clone)/Sources/Documentation/Build/Applications.md>): tables, indexes, alarms, permissions and the command line
    * [Clients](<\(clone)/Sources/Documentation/Build/Clients.md>): calls from Swift, events, proofs, and real nodes in a test
    * [Attacks](<\(clone)/Sources/Documentation/Test/Attacks.md>): all kinds of promise
    * [Upgrades](<\(clone)/Sources/Documentation/Build/Upgrades.md>) and [the runbook](<\(clone)/Sources/Documentation/Operate/Runbook.md>): changing and operating a live network
    """
  }
}
