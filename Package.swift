// swift-tools-version: 6.3
import PackageDescription

/// On Linux the libraries are in the usual places, and SwiftPM would warn about missing ones that a user's
/// targets don't need. The headers name the package to install instead.
func system(_ name: String, pkgConfig: String, brew formula: String) -> Target {
  #if os(macOS)
    .systemLibrary(name: name, pkgConfig: pkgConfig, providers: [.brew([formula])])
  #else
    .systemLibrary(name: name)
  #endif
}

/// A target's dependencies say exactly what it may import; nothing imports upwards.
let package = Package(
  name: "Witan",
  platforms: [.macOS(.v15)],
  products: [
    // For those who write an application, or call one.
    .library(name: "WitanClient", targets: ["WitanClient"]),
    // For those who run it.
    .library(name: "WitanNode", targets: ["WitanNode"]),
    // For operators who want JSON-RPC, metrics and the dashboard on their nodes.
    .library(name: "WitanService", targets: ["WitanService"]),
    // For applications whose commands need proofs.
    .library(name: "WitanProofs", targets: ["WitanProofs", "WitanNodeProofs"]),
    // For an application's tests.
    .library(name: "WitanTesting", targets: ["WitanTesting"]),
    // For embedders with their own network and disk.
    .library(name: "Witan", targets: ["Witan"]),
    // For the tests of a storage or transport of one's own.
    .library(name: "WitanNodeTesting", targets: ["WitanNodeTesting"]),
    // For researchers who program the ledger, the rollup, their simulators, or queries of events.
    .library(
      name: "WitanStudies",
      targets: [
        "WitanEventFiles", "WitanLedgerNode", "WitanLedgerTesting", "WitanRollupNode",
        "WitanRollupSimulation",
      ]),
    // For property tests of any Swift code.
    .library(name: "PropertyKit", targets: ["PropertyKit"]),
    // For those who add a target for libFuzzer.
    .library(name: "FuzzTargets", targets: ["FuzzTargets"]),
    .executable(name: "witan", targets: ["WitanCommand"]),
    .executable(name: "witan-bench", targets: ["Benchmarks"]),
  ],
  traits: [
    .trait(name: "Optimised", description: "The engine and simulator are fast in debug builds."),
    .trait(name: "Logging", description: "Nodes log to a Logger of swift-log."),
    .trait(name: "Metrics", description: "Nodes report their counters to swift-metrics."),
    .trait(name: "ServiceLifecycle", description: "A node is a Service with a graceful shutdown."),
  ],
  // Each is fetched only if its trait is enabled.
  dependencies: [
    .package(url: "https://github.com/apple/swift-log.git", from: "1.5.0"),
    .package(url: "https://github.com/apple/swift-metrics.git", from: "2.4.0"),
    .package(url: "https://github.com/swift-server/swift-service-lifecycle.git", from: "2.5.0"),
  ],
  targets: [
    system("CCrypto", pkgConfig: "libcrypto", brew: "openssl@3"),
    system("CLMDBLibrary", pkgConfig: "lmdb", brew: "lmdb"),
    system("CMicroHTTPD", pkgConfig: "libmicrohttpd", brew: "libmicrohttpd"),
    system("CSodium", pkgConfig: "libsodium", brew: "libsodium"),
    system("CTransport", pkgConfig: "openssl", brew: "openssl@3"),
    system("CZ3", pkgConfig: "z3", brew: "z3"),
    .systemLibrary(name: "CSQLite"),
    .target(name: "CLMDB", dependencies: ["CLMDBLibrary"]),
    // The variable selects the form for other systems on Linux, too.
    .target(
      name: "CSystem",
      cSettings: Context.environment["WITAN_POSIX"].map { _ in [.define("WITAN_POSIX")] }),
    .target(name: "WitanText"),
    .target(name: "WitanDraw"),
    .target(name: "WitanSpecification"),
    .target(name: "WitanCrypto", dependencies: ["CCrypto", "CSodium"]),
    .target(name: "WitanState", dependencies: ["CCrypto", "WitanCrypto"]),
    .target(name: "Witan", dependencies: ["WitanCrypto", "WitanState"]),
    .target(
      name: "WitanProofs", dependencies: ["CZ3", "Witan", "WitanCrypto", "WitanSpecification"]),
    .target(name: "WitanLedger", dependencies: ["Witan", "WitanCrypto", "WitanProofs"]),
    .target(
      name: "WitanRollup",
      dependencies: [
        "Witan", "WitanCrypto", "WitanDraw", "WitanLedger", "WitanNetwork", "WitanProofs",
      ]),
    .target(name: "WitanNetwork", dependencies: ["Witan", "WitanCrypto", "WitanDraw"]),
    .target(name: "WitanEvents", dependencies: ["CSystem", "Witan", "WitanCrypto", "WitanText"]),
    .target(
      name: "WitanEventFiles",
      dependencies: ["CSystem", "CSQLite", "Witan", "WitanEvents", "WitanText"]),
    .target(
      name: "WitanReport",
      dependencies: ["CDashboard", "Witan", "WitanDraw", "WitanEvents", "WitanText"]),
    .target(
      name: "WitanSimulation",
      dependencies: [
        "Witan", "WitanCrypto", "WitanDraw", "WitanEvents", "WitanNetwork", "WitanSpecification",
        "WitanText",
      ]),
    .target(
      name: "WitanLedgerSimulation",
      dependencies: [
        "Witan", "WitanCrypto", "WitanDraw", "WitanEvents", "WitanLedger", "WitanProofs",
        "WitanSimulation", "WitanText",
      ]),
    .target(
      name: "WitanRollupSimulation",
      dependencies: [
        "Witan", "WitanCrypto", "WitanDraw", "WitanEvents", "WitanLedger", "WitanNetwork",
        "WitanProofs", "WitanRollup", "WitanSimulation", "WitanText",
      ]),
    .target(
      name: "WitanClient",
      dependencies: ["CSystem", "CTransport", "Witan", "WitanCrypto", "WitanText"]),
    .target(
      name: "WitanNode",
      dependencies: [
        "CSystem", "CLMDB", "Witan", "WitanClient", "WitanCrypto", "WitanText",
        .product(name: "Logging", package: "swift-log", condition: .when(traits: ["Logging"])),
        .product(name: "Metrics", package: "swift-metrics", condition: .when(traits: ["Metrics"])),
        .product(
          name: "ServiceLifecycle", package: "swift-service-lifecycle",
          condition: .when(traits: ["ServiceLifecycle"])),
      ]),
    .target(name: "CProofWorker"),
    .target(
      name: "WitanNodeProofs",
      dependencies: ["CSystem", "CProofWorker", "Witan", "WitanCrypto", "WitanNode", "WitanProofs"]),
    .target(name: "CDashboard", exclude: ["Assets"]),
    .target(
      name: "WitanService",
      dependencies: [
        "CSystem", "CDashboard", "CMicroHTTPD", "Witan", "WitanCrypto", "WitanEvents", "WitanNode",
        "WitanText",
      ]),
    // Without package access, these two can only use what any other application can.
    .target(
      name: "WitanLedgerNode",
      dependencies: [
        "Witan", "WitanEvents", "WitanLedger", "WitanNode", "WitanNodeProofs", "WitanProofs",
        "WitanService",
        "WitanText",
      ],
      packageAccess: false),
    .target(
      name: "WitanRollupNode",
      dependencies: [
        "Witan", "WitanEvents", "WitanLedger", "WitanNode", "WitanNodeProofs", "WitanProofs",
        "WitanRollup", "WitanService", "WitanText",
      ],
      packageAccess: false),
    .executableTarget(
      name: "WitanCommand",
      dependencies: [
        "CSystem", "Witan", "WitanClient", "WitanCrypto", "WitanDraw", "WitanEventFiles",
        "WitanEvents",
        "WitanLedger", "WitanLedgerNode", "WitanLedgerSimulation",
        "WitanNetwork", "WitanNode", "WitanNodeProofs", "WitanProofs",
        "WitanReport", "WitanRollup", "WitanRollupNode", "WitanRollupSimulation", "WitanService",
        "WitanSimulation", "WitanSpecification",
        "WitanText",
      ]),
    .executableTarget(
      name: "Benchmarks",
      dependencies: [
        "Witan", "WitanClient", "WitanEventFiles", "WitanEvents", "WitanLedger",
        "WitanDraw", "WitanLedgerSimulation", "WitanNode", "WitanReport",
        "WitanNodeProofs", "WitanProofs", "WitanRollupSimulation", "WitanSimulation", "WitanText",
      ], path: "Tests/Integration/Benchmarks", exclude: ["Peers/probe.c"]),
    .executableTarget(
      name: "Year", dependencies: ["Witan", "WitanNode", "WitanNodeProofs", "WitanProofs"],
      path: "Tests/Integration/Year"),
    .target(name: "Sweeps", path: "Tests/Kit/Sweeps"),
    .target(name: "Shrinking", dependencies: ["WitanDraw"], path: "Tests/Kit/Shrinking"),
    .target(
      name: "PropertyKit", dependencies: ["Shrinking", "WitanDraw"], path: "Tests/Kit/PropertyKit"),
    .target(name: "CInterception", path: "Tests/Kit/CInterception"),
    .target(
      name: "WitanTesting",
      dependencies: [
        "CInterception", "PropertyKit", "Witan", "WitanDraw", "WitanEvents", "WitanNetwork",
        "WitanSimulation", "WitanText",
      ], path: "Tests/Kit/WitanTesting"),
    .target(
      name: "WitanLedgerTesting",
      dependencies: [
        "PropertyKit", "Witan", "WitanDraw", "WitanLedger", "WitanLedgerSimulation", "WitanNetwork",
        "WitanProofs", "WitanSimulation",
      ], path: "Tests/Kit/WitanLedgerTesting"),
    .target(
      name: "WitanNodeTesting",
      dependencies: ["CSystem", "CInterception", "PropertyKit", "Witan", "WitanNode"],
      path: "Tests/Kit/WitanNodeTesting"),
    .target(
      name: "FuzzTargets",
      dependencies: [
        "CTransport", "Shrinking", "Witan", "WitanClient", "WitanCrypto", "WitanDraw",
        "WitanEvents", "WitanLedger", "WitanLedgerSimulation", "WitanNetwork", "WitanNode",
        "WitanProofs", "WitanRollup", "WitanService",
        "WitanSimulation", "WitanText",
      ],
      path: "Tests/Kit/FuzzTargets"),
    .testTarget(name: "WitanTextTests", dependencies: ["Witan", "WitanEvents", "WitanText"]),
    .testTarget(name: "WitanDrawTests", dependencies: ["Shrinking", "WitanDraw"]),
    .testTarget(name: "PropertyKitTests", dependencies: ["PropertyKit", "WitanDraw"]),
    .testTarget(name: "WitanTestingTests", dependencies: ["WitanNodeTesting", "WitanTesting"]),
    .testTarget(
      name: "ExampleTests",
      dependencies: ["Sweeps", "WitanNodeProofs", "WitanProofs", "WitanService", "WitanTesting"],
      packageAccess: false),
    .testTarget(name: "WitanCryptoTests", dependencies: ["WitanCrypto", "CSodium"]),
    .testTarget(
      name: "WitanStateTests",
      dependencies: ["PropertyKit", "WitanCrypto", "WitanDraw", "WitanState"]),
    .testTarget(
      name: "WitanTests",
      dependencies: ["Sweeps", "PropertyKit", "Witan", "WitanCrypto", "WitanDraw"],
      resources: [.copy("Transcripts"), .copy("Golden")]),
    .testTarget(
      name: "WitanProofsTests",
      dependencies: [
        "WitanSpecification", "PropertyKit", "Sweeps", "WitanProofs", "Witan", "WitanCrypto",
        "WitanDraw",
      ]),
    .testTarget(
      name: "WitanLedgerTests",
      dependencies: [
        "PropertyKit", "Sweeps", "Witan", "WitanCrypto", "WitanDraw", "WitanLedger", "WitanProofs",
      ]),
    .testTarget(
      name: "WitanRollupTests",
      dependencies: [
        "PropertyKit", "Sweeps", "Witan", "WitanCrypto", "WitanDraw", "WitanLedger", "WitanProofs",
        "WitanRollup",
      ]),
    .testTarget(
      name: "WitanNetworkTests",
      dependencies: ["Sweeps", "Witan", "WitanCrypto", "WitanDraw", "WitanNetwork"]),
    .testTarget(
      name: "WitanEventsTests",
      dependencies: [
        "PropertyKit", "WitanEventFiles", "WitanEvents", "Witan", "WitanCrypto", "WitanDraw",
        "WitanText",
      ]),
    .testTarget(
      name: "WitanReportTests",
      dependencies: [
        "PropertyKit", "Witan", "WitanDraw", "WitanEvents", "WitanReport", "WitanText",
      ]),
    .testTarget(
      name: "WitanSimulationTests",
      dependencies: [
        "WitanSpecification",
        "Sweeps", "WitanSimulation", "Witan", "WitanCrypto", "WitanDraw", "WitanEvents",
        "WitanLedger",
        "WitanLedgerSimulation", "WitanNetwork", "WitanProofs", "WitanTesting", "WitanText",
      ],
      exclude: ["Campaign/Found"], resources: [.copy("Stories")]),
    .testTarget(
      name: "WitanRollupSimulationTests",
      dependencies: [
        "Sweeps", "Witan", "WitanCrypto", "WitanDraw", "WitanEvents", "WitanLedger", "WitanNetwork",
        "WitanProofs", "WitanReport", "WitanRollup", "WitanRollupSimulation", "WitanSimulation",
      ]),
    .testTarget(
      name: "WitanNodeTests",
      dependencies: [
        "CSystem", "Sweeps", "CTransport", "PropertyKit", "WitanNode", "Witan", "WitanCommand",
        "WitanCrypto",
        "WitanDraw",
        "WitanClient", "WitanLedger", "WitanNodeProofs", "WitanProofs",
      ]),
    .testTarget(
      name: "WitanServiceTests",
      dependencies: [
        "PropertyKit", "WitanDraw", "WitanEvents", "WitanLedger", "WitanLedgerNode", "WitanNode",
        "WitanService", "WitanText",
      ]),
    .testTarget(
      name: "WitanCommandTests",
      dependencies: [
        "Sweeps", "WitanCommand", "Witan", "WitanCrypto", "WitanDraw", "WitanEventFiles",
        "WitanEvents",
        "WitanNetwork", "WitanNode", "WitanReport", "WitanRollup", "WitanRollupSimulation",
        "WitanLedgerSimulation", "WitanSimulation", "WitanText",
      ]),
    .testTarget(
      name: "SystemTests",
      dependencies: [
        "Sweeps", "Witan", "WitanCommand", "WitanCrypto", "WitanDraw", "WitanLedgerSimulation",
        "WitanNode",
        "WitanSimulation",
        "WitanText",
      ]),
    .testTarget(
      name: "PropertyTests",
      dependencies: [
        "PropertyKit", "WitanSimulation", "Witan", "WitanCrypto", "WitanDraw", "WitanEvents",
        "WitanLedger", "WitanLedgerTesting", "WitanLedgerSimulation", "WitanProofs",
      ]),
    .testTarget(
      name: "FuzzTargetsTests",
      dependencies: ["FuzzTargets", "PropertyKit", "Witan", "WitanCrypto", "WitanDraw"]),
    .testTarget(name: "TidyTests"),
  ],
  swiftLanguageModes: [.v6]
)

let paths = [
  "WitanText": "Sources/Support/WitanText",
  "WitanTextTests": "Tests/Unit/Support/WitanTextTests",
  "WitanDraw": "Sources/Support/WitanDraw",
  "WitanDrawTests": "Tests/Unit/Support/WitanDrawTests",
  "CCrypto": "Sources/Support/C/CCrypto",
  "CLMDB": "Sources/Support/C/CLMDB",
  "CLMDBLibrary": "Sources/Support/C/CLMDBLibrary",
  "CMicroHTTPD": "Sources/Support/C/CMicroHTTPD",
  "CProofWorker": "Sources/Support/C/CProofWorker",
  "CSQLite": "Sources/Support/C/CSQLite",
  "CSodium": "Sources/Support/C/CSodium",
  "CSystem": "Sources/Support/C/CSystem",
  "CTransport": "Sources/Support/C/CTransport",
  "CZ3": "Sources/Support/C/CZ3",
  "Witan": "Sources/Engine/Witan",
  "WitanTests": "Tests/Unit/Engine/WitanTests",
  "WitanCrypto": "Sources/Engine/WitanCrypto",
  "WitanCryptoTests": "Tests/Unit/Engine/WitanCryptoTests",
  "WitanState": "Sources/Engine/WitanState",
  "WitanStateTests": "Tests/Unit/Engine/WitanStateTests",
  "WitanProofs": "Sources/Engine/WitanProofs",
  "WitanProofsTests": "Tests/Unit/Engine/WitanProofsTests",
  "WitanSpecification": "Sources/Engine/WitanSpecification",
  "WitanNetwork": "Sources/Engine/WitanNetwork",
  "WitanNetworkTests": "Tests/Unit/Engine/WitanNetworkTests",
  "WitanClient": "Sources/Runtime/WitanClient",
  "WitanNode": "Sources/Runtime/WitanNode",
  "WitanNodeTests": "Tests/Unit/Runtime/WitanNodeTests",
  "WitanNodeProofs": "Sources/Runtime/WitanNodeProofs",
  "WitanEvents": "Sources/Runtime/WitanEvents",
  "WitanEventsTests": "Tests/Unit/Runtime/WitanEventsTests",
  "WitanService": "Sources/Runtime/WitanService",
  "WitanServiceTests": "Tests/Unit/Runtime/WitanServiceTests",
  "CDashboard": "Sources/Runtime/CDashboard",
  "WitanSimulation": "Sources/Simulation/WitanSimulation",
  "WitanSimulationTests": "Tests/Unit/Simulation/WitanSimulationTests",
  "WitanEventFiles": "Sources/Simulation/WitanEventFiles",
  "WitanReport": "Sources/Simulation/WitanReport",
  "WitanReportTests": "Tests/Unit/Simulation/WitanReportTests",
  "WitanLedger": "Sources/Applications/Ledger/WitanLedger",
  "WitanLedgerTests": "Tests/Unit/Applications/WitanLedgerTests",
  "WitanLedgerNode": "Sources/Applications/Ledger/WitanLedgerNode",
  "WitanLedgerSimulation": "Sources/Applications/Ledger/WitanLedgerSimulation",
  "WitanRollup": "Sources/Applications/Rollup/WitanRollup",
  "WitanRollupTests": "Tests/Unit/Applications/WitanRollupTests",
  "WitanRollupNode": "Sources/Applications/Rollup/WitanRollupNode",
  "WitanRollupSimulation": "Sources/Applications/Rollup/WitanRollupSimulation",
  "WitanRollupSimulationTests": "Tests/Integration/StudyTests",
  "WitanCommand": "Sources/Command/WitanCommand",
  "WitanCommandTests": "Tests/Integration/CommandTests",
  "PropertyKit": "Tests/Kit/PropertyKit",
  "Shrinking": "Tests/Kit/Shrinking",
  "Sweeps": "Tests/Kit/Sweeps",
  "CInterception": "Tests/Kit/CInterception",
  "WitanTesting": "Tests/Kit/WitanTesting",
  "WitanLedgerTesting": "Tests/Kit/WitanLedgerTesting",
  "WitanNodeTesting": "Tests/Kit/WitanNodeTesting",
  "FuzzTargets": "Tests/Kit/FuzzTargets",
  "PropertyKitTests": "Tests/Unit/Kit/PropertyKitTests",
  "WitanTestingTests": "Tests/Unit/Kit/WitanTestingTests",
  "FuzzTargetsTests": "Tests/Unit/Kit/FuzzTargetsTests",
  "TidyTests": "Tests/Unit/TidyTests",
  "PropertyTests": "Tests/Properties",
  "ExampleTests": "Tests/Examples/Guides",
  "SystemTests": "Tests/Integration/ProcessTests",
  "Benchmarks": "Tests/Integration/Benchmarks",
  "Year": "Tests/Integration/Year",
]
for target in package.targets { target.path = paths[target.name] }

// `.ci/test` names test targets here, so that only they and their dependencies are built.
let wanted = Context.environment["WITAN_TEST_TARGETS"]?.split(separator: ",").map(String.init)

// A module compiles a third faster as a whole; the compiler then remarks that the build isn't
// incremental. `.ci/test` compiles file by file, which is faster after a small change.
let wholeModule = [
  "-whole-module-optimization", "-disable-batch-mode", "-no-emit-module-separately-wmo",
  "-num-threads", "4", "-index-ignore-system-modules",
]
// Unoptimised, these take twelve times as long for an attack.
let simulated = [
  "Witan", "WitanCrypto", "WitanDraw", "WitanNetwork", "WitanSimulation", "WitanState",
]
for target in package.targets where wanted == nil && target.type != .system {
  target.swiftSettings = [.unsafeFlags(wholeModule, .when(configuration: .debug))]
  // Files then share the code that copies large values, which saves another eighth.
  if target.type == .test {
    target.swiftSettings?.append(
      .unsafeFlags(
        ["-Xfrontend", "-enable-single-module-llvm-emission"], .when(configuration: .debug)))
  }
  if simulated.contains(target.name) {
    target.swiftSettings?.append(.unsafeFlags(["-O"], .when(traits: ["Optimised"])))
  }
}

if let wanted {
  var needed = Set(wanted)
  // Each pass adds one level of dependencies.
  for _ in package.targets {
    for target in package.targets where needed.contains(target.name) {
      for case .byNameItem(let name, _) in target.dependencies { needed.insert(name) }
    }
  }
  package.targets.removeAll { !needed.contains($0.name) }
  package.products = []
  if !needed.contains("WitanNode") { package.dependencies = [] }
}
