// swift-tools-version: 6.3
import PackageDescription

let package = Package(
  name: "Witan",
  platforms: [.macOS(.v15)],
  // Sources/Documentation/Build/Embedding.md says which product is for whom.
  products: [
    .library(name: "Witan", targets: ["Witan"]),
    .library(name: "WitanClient", targets: ["WitanClient"]),
    .library(name: "WitanNode", targets: ["WitanNode"]),
    .library(name: "WitanService", targets: ["WitanService"]),
    .library(name: "WitanProgram", targets: ["WitanProgram"]),
    .library(name: "WitanProofs", targets: ["WitanProofs", "WitanNodeProofs"]),
    // The store, the ledger and the rollup, with their simulators and commands.
    .library(name: "WitanApplications", targets: ["WitanCommand", "WitanLedgerTesting"]),
    .library(name: "WitanTesting", targets: ["WitanTesting"]),
    .library(name: "WitanPropertyKit", targets: ["WitanPropertyKit"]),
    .library(name: "WitanFuzzTargets", targets: ["WitanFuzzTargets"]),
    .executable(name: "witan", targets: ["WitanMain"]),
  ],
  traits: [
    .trait(name: "Optimised", description: "The engine and simulator are fast in debug builds."),
    .default(enabledTraits: ["Optimised"]),
  ],
  swiftLanguageModes: [.v6]
)

// Each folder of Sources is a layer, which imports only from itself and the layers before it. A target
// can also import the dependencies of its dependencies. All names contain "Witan", because they must be
// unique among all packages of a user. The trait optimises the `optimisable` targets, and those
// `onPublicAPI` can use only what a user can.

folder("Sources/Support/C") {
  system("CWitanCrypto", pkgConfig: "libcrypto", brew: "openssl@3")
  system("CWitanHTTP", pkgConfig: "libmicrohttpd", brew: "libmicrohttpd")
  system("CWitanLMDBLibrary", pkgConfig: "lmdb", brew: "lmdb")
  system("CWitanSodium", pkgConfig: "libsodium", brew: "libsodium")
  system("CWitanSQLite", pkgConfig: "sqlite3", brew: "sqlite")
  system("CWitanTLS", pkgConfig: "openssl", brew: "openssl@3")
  system("CWitanZ3", pkgConfig: "z3", brew: "z3")
  module("CWitanLMDB", uses: "CWitanLMDBLibrary")
  module("CWitanProofWorker")
  module("CWitanSystem").definingIfSet("WITAN_POSIX")
}

folder("Sources/Support") {
  module("WitanText")
  module("WitanDraw").optimisable
}

folder("Sources/Engine") {
  module("WitanCrypto", uses: "CWitanCrypto", "CWitanSodium").optimisable
  module("WitanState", uses: "WitanCrypto").optimisable
  module("Witan", uses: "WitanState", "WitanText").optimisable
  module("WitanStore", uses: "Witan").onPublicAPI.optimisable
  module("WitanSpecification")
  module("WitanProofs", uses: "Witan", "WitanSpecification", "CWitanZ3")
  module("WitanGossip", uses: "Witan", "WitanDraw").optimisable
}

folder("Sources/Runtime") {
  module("WitanSystem", uses: "Witan", "WitanText", "CWitanSystem", "CWitanTLS")
  module("WitanClient", uses: "WitanSystem")
  module("WitanNode", uses: "WitanClient", "CWitanLMDB")
  module("WitanNodeProofs", uses: "WitanNode", "WitanProofs", "CWitanProofWorker")
  module("WitanEvents", uses: "Witan", "WitanText", "CWitanSystem")
  module("WitanDashboard").excluding("Assets")
  module("WitanService", uses: "WitanNode", "WitanEvents", "WitanDashboard", "CWitanHTTP")
  module("WitanProgram", uses: "WitanService", "WitanNodeProofs")
}

folder("Sources/Simulation") {
  module("WitanSimulation", uses: "WitanEvents", "WitanGossip", "WitanSpecification", "WitanStore")
    .optimisable
  module("WitanEventFiles", uses: "WitanEvents", "WitanSystem", "CWitanSQLite")
  module("WitanReport", uses: "WitanEvents", "WitanDraw", "WitanDashboard")
  module(
    "WitanLaboratory", uses: "WitanSimulation", "WitanEventFiles", "WitanReport", "WitanProgram")
}

folder("Sources/Applications/Store") {
  module("WitanStoreCommands", uses: "WitanStore", "WitanProgram", "WitanDraw")
}

folder("Sources/Applications/Ledger") {
  module("WitanLedger", uses: "WitanProofs")
  module("WitanLedgerEvents", uses: "WitanLedger", "WitanEvents").onPublicAPI
  module("WitanLedgerNode", uses: "WitanLedgerEvents", "WitanNodeProofs", "WitanService")
    .onPublicAPI
  module("WitanLedgerSimulation", uses: "WitanLedgerEvents", "WitanSimulation")
  module("WitanLedgerCommands", uses: "WitanLedgerNode", "WitanLedgerSimulation", "WitanLaboratory")
}

folder("Sources/Applications/Rollup") {
  module("WitanRollup", uses: "WitanLedger", "WitanGossip")
  module("WitanRollupEvents", uses: "WitanRollup", "WitanEvents")
  module("WitanRollupNode", uses: "WitanRollupEvents", "WitanService")
    .onPublicAPI
  module(
    "WitanRollupSimulation", uses: "WitanRollupEvents", "WitanSimulation", "WitanEventFiles",
    "WitanReport")
  module(
    "WitanRollupCommands", uses: "WitanRollupNode", "WitanRollupSimulation", "WitanLedgerCommands")
}

folder("Sources/Command") {
  module("WitanCommand", uses: "WitanStoreCommands", "WitanLedgerCommands", "WitanRollupCommands")
  Target.executableTarget(name: "WitanMain", dependencies: ["WitanCommand"])
}

folder("Tests/Kit") {
  module("CWitanInterception")
  module("WitanShrinking", uses: "WitanDraw")
  module("WitanPropertyKit", uses: "WitanShrinking")
  module("WitanTesting", uses: "WitanPropertyKit", "WitanSimulation", "CWitanInterception")
  module("WitanLedgerTesting", uses: "WitanTesting", "WitanLedgerSimulation")
  module(
    "WitanFuzzTargets", uses: "WitanShrinking", "WitanStore",
    "WitanLedgerSimulation",
    "WitanRollupNode")
  module("WitanTestSupport", uses: "WitanPropertyKit")
}

// Real processes, the command, long studies and benchmarks are in the package Tests/Integration.
package.targets += [
  test("Properties", named: "WitanPropertyTests", uses: "WitanLedgerTesting"),
  test(
    "Examples/Guides", named: "WitanExampleTests", uses: "WitanTesting", "WitanService",
    "WitanNodeProofs",
    "WitanStore"
  ).onPublicAPI,
  test("Unit/Support/WitanTextTests", uses: "WitanEvents"),
  test("Unit/Support/WitanDrawTests"),
  test("Unit/Engine/WitanCryptoTests", uses: "WitanCrypto"),
  test("Unit/Engine/WitanStateTests", uses: "WitanState"),
  test("Unit/Engine/WitanTests", uses: "WitanSimulation").excluding("Golden", "Transcripts"),
  test("Unit/Engine/WitanProofsTests", uses: "WitanProofs"),
  test("Unit/Engine/WitanGossipTests", uses: "WitanGossip"),
  test("Unit/Runtime/WitanNodeTests", uses: "WitanNodeProofs", "WitanLedger", "CWitanInterception"),
  test("Unit/Runtime/WitanEventsTests", uses: "WitanRollupSimulation"),
  test("Unit/Runtime/WitanServiceTests", uses: "WitanLedgerNode", "WitanTesting"),
  test("Unit/Simulation/WitanSimulationTests", uses: "WitanTesting", "WitanLedgerSimulation")
    .excluding("Campaign/Found", "Stories"),
  test("Unit/Simulation/WitanReportTests", uses: "WitanReport"),
  test("Unit/Applications/WitanLedgerTests", uses: "WitanLedger"),
  test("Unit/Applications/WitanRollupTests", uses: "WitanRollupSimulation"),
  test("Unit/Applications/WitanRollupEventsTests", uses: "WitanRollupSimulation"),
  test("Unit/Kit/WitanPropertyKitTests"),
  test("Unit/Kit/WitanTestingTests", uses: "WitanTesting"),
  test("Unit/Kit/WitanFuzzTargetsTests", uses: "WitanFuzzTargets"),
  test("Unit/WitanTidyTests"),
]

// MARK: - Helpers

@resultBuilder enum Targets {
  static func buildBlock(_ targets: Target...) -> [Target] { targets }
}

@MainActor func folder(_ path: String, @Targets _ contents: () -> [Target]) {
  let targets = contents()
  for target in targets { target.path = "\(path)/\(target.name)" }
  package.targets += targets
}

func module(_ name: String, uses dependencies: Target.Dependency...) -> Target {
  .target(name: name, dependencies: dependencies)
}

func test(_ path: String, named name: String? = nil, uses dependencies: Target.Dependency...)
  -> Target
{
  .testTarget(
    name: name ?? String(path.split(separator: "/").last ?? ""),
    dependencies: dependencies + ["WitanTestSupport"], path: "Tests/\(path)")
}

/// On Linux the libraries are in the usual places, and SwiftPM would warn about missing ones that a user's
/// targets don't need. The headers name the package to install instead.
func system(_ name: String, pkgConfig: String, brew formula: String) -> Target {
  #if os(macOS)
    .systemLibrary(name: name, pkgConfig: pkgConfig, providers: [.brew([formula])])
  #else
    .systemLibrary(name: name)
  #endif
}

extension Target {
  /// Simulations spend their time in these modules. With the trait, they keep their assertions. To step
  /// through them in a debugger, build with `--disable-default-traits`.
  var optimisable: Target {
    let flags = ["-O", "-assert-config", "Debug"]
    swiftSettings = [.unsafeFlags(flags, .when(configuration: .debug, traits: ["Optimised"]))]
    return self
  }

  var onPublicAPI: Target {
    isTest
      ? .testTarget(name: name, dependencies: dependencies, path: path, packageAccess: false)
      : .target(name: name, dependencies: dependencies, packageAccess: false)
  }

  /// Defines a C macro if the environment has that variable. With `-Xcc`, all other targets would be
  /// built again, too.
  func definingIfSet(_ name: String) -> Target {
    if Context.environment[name] != nil { cSettings = [.define(name)] }
    return self
  }

  func excluding(_ paths: String...) -> Target {
    exclude = paths
    return self
  }
}
