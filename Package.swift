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
    .library(name: "WitanPropertyKit", targets: ["WitanPropertyKit"]),
    // For those who add a target for libFuzzer.
    .library(name: "WitanFuzzTargets", targets: ["WitanFuzzTargets"]),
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
    system("CWitanCrypto", pkgConfig: "libcrypto", brew: "openssl@3"),
    system("CWitanLMDBLibrary", pkgConfig: "lmdb", brew: "lmdb"),
    system("CWitanHTTP", pkgConfig: "libmicrohttpd", brew: "libmicrohttpd"),
    system("CWitanSodium", pkgConfig: "libsodium", brew: "libsodium"),
    system("CWitanTLS", pkgConfig: "openssl", brew: "openssl@3"),
    system("CWitanZ3", pkgConfig: "z3", brew: "z3"),
    .systemLibrary(name: "CWitanSQLite"),
    .target(name: "CWitanLMDB", dependencies: ["CWitanLMDBLibrary"]),
    // The variable selects the form for other systems on Linux, too.
    .target(
      name: "CWitanSystem",
      cSettings: Context.environment["WITAN_POSIX"].map { _ in [.define("WITAN_POSIX")] }),
    .target(name: "WitanText"),
    .target(name: "WitanDraw"),
    .target(name: "WitanSpecification"),
    .target(name: "WitanCrypto", dependencies: ["CWitanCrypto", "CWitanSodium"]),
    .target(name: "WitanState", dependencies: ["CWitanCrypto", "WitanCrypto"]),
    .target(name: "Witan", dependencies: ["WitanCrypto", "WitanState"]),
    .target(
      name: "WitanProofs", dependencies: ["CWitanZ3", "Witan", "WitanCrypto", "WitanSpecification"]),
    .target(name: "WitanLedger", dependencies: ["Witan", "WitanCrypto", "WitanProofs"]),
    .target(
      name: "WitanRollup",
      dependencies: [
        "Witan", "WitanCrypto", "WitanDraw", "WitanLedger", "WitanGossip", "WitanProofs",
      ]),
    .target(name: "WitanGossip", dependencies: ["Witan", "WitanCrypto", "WitanDraw"]),
    .target(
      name: "WitanEvents", dependencies: ["CWitanSystem", "Witan", "WitanCrypto", "WitanText"]),
    .target(
      name: "WitanEventFiles",
      dependencies: ["CWitanSystem", "CWitanSQLite", "Witan", "WitanEvents", "WitanText"]),
    .target(
      name: "WitanReport",
      dependencies: ["WitanDashboard", "Witan", "WitanDraw", "WitanEvents", "WitanText"]),
    .target(
      name: "WitanSimulation",
      dependencies: [
        "Witan", "WitanCrypto", "WitanDraw", "WitanEvents", "WitanGossip", "WitanSpecification",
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
        "Witan", "WitanCrypto", "WitanDraw", "WitanEvents", "WitanLedger", "WitanGossip",
        "WitanProofs", "WitanRollup", "WitanSimulation", "WitanText",
      ]),
    .target(
      name: "WitanClient",
      dependencies: ["CWitanSystem", "CWitanTLS", "Witan", "WitanCrypto", "WitanText"]),
    .target(
      name: "WitanNode",
      dependencies: [
        "CWitanSystem", "CWitanLMDB", "Witan", "WitanClient", "WitanCrypto", "WitanText",
        .product(name: "Logging", package: "swift-log", condition: .when(traits: ["Logging"])),
        .product(name: "Metrics", package: "swift-metrics", condition: .when(traits: ["Metrics"])),
        .product(
          name: "ServiceLifecycle", package: "swift-service-lifecycle",
          condition: .when(traits: ["ServiceLifecycle"])),
      ]),
    .target(name: "CWitanProofWorker"),
    .target(
      name: "WitanNodeProofs",
      dependencies: [
        "CWitanSystem", "CWitanProofWorker", "Witan", "WitanCrypto", "WitanNode", "WitanProofs",
      ]),
    .target(name: "WitanDashboard", exclude: ["Assets"]),
    .target(
      name: "WitanService",
      dependencies: [
        "CWitanSystem", "WitanDashboard", "CWitanHTTP", "Witan", "WitanCrypto", "WitanEvents",
        "WitanNode",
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
        "CWitanSystem", "Witan", "WitanClient", "WitanCrypto", "WitanDraw", "WitanEventFiles",
        "WitanEvents",
        "WitanLedger", "WitanLedgerNode", "WitanLedgerSimulation",
        "WitanGossip", "WitanNode", "WitanNodeProofs", "WitanProofs",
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
    .target(name: "WitanTestSupport", path: "Tests/Kit/WitanTestSupport"),
    .target(name: "WitanShrinking", dependencies: ["WitanDraw"], path: "Tests/Kit/WitanShrinking"),
    .target(
      name: "WitanPropertyKit", dependencies: ["WitanShrinking", "WitanDraw"],
      path: "Tests/Kit/WitanPropertyKit"),
    .target(name: "CWitanInterception", path: "Tests/Kit/CWitanInterception"),
    .target(
      name: "WitanTesting",
      dependencies: [
        "CWitanInterception", "WitanPropertyKit", "Witan", "WitanDraw", "WitanEvents",
        "WitanGossip",
        "WitanSimulation", "WitanText",
      ], path: "Tests/Kit/WitanTesting"),
    .target(
      name: "WitanLedgerTesting",
      dependencies: [
        "WitanPropertyKit", "Witan", "WitanDraw", "WitanLedger", "WitanLedgerSimulation",
        "WitanGossip",
        "WitanProofs", "WitanSimulation",
      ], path: "Tests/Kit/WitanLedgerTesting"),
    .target(
      name: "WitanNodeTesting",
      dependencies: [
        "CWitanSystem", "CWitanInterception", "WitanPropertyKit", "Witan", "WitanNode",
      ],
      path: "Tests/Kit/WitanNodeTesting"),
    .target(
      name: "WitanFuzzTargets",
      dependencies: [
        "CWitanTLS", "WitanShrinking", "Witan", "WitanClient", "WitanCrypto", "WitanDraw",
        "WitanEvents", "WitanLedger", "WitanLedgerSimulation", "WitanGossip", "WitanNode",
        "WitanProofs", "WitanRollup", "WitanService",
        "WitanSimulation", "WitanText",
      ],
      path: "Tests/Kit/WitanFuzzTargets"),
    .testTarget(name: "WitanTextTests", dependencies: ["Witan", "WitanEvents", "WitanText"]),
    .testTarget(name: "WitanDrawTests", dependencies: ["WitanShrinking", "WitanDraw"]),
    .testTarget(name: "WitanPropertyKitTests", dependencies: ["WitanPropertyKit", "WitanDraw"]),
    .testTarget(name: "WitanTestingTests", dependencies: ["WitanNodeTesting", "WitanTesting"]),
    .testTarget(
      name: "WitanExampleTests",
      dependencies: [
        "WitanTestSupport", "WitanNodeProofs", "WitanProofs", "WitanService", "WitanTesting",
      ],
      packageAccess: false),
    .testTarget(name: "WitanCryptoTests", dependencies: ["WitanCrypto", "CWitanSodium"]),
    .testTarget(
      name: "WitanStateTests",
      dependencies: ["WitanPropertyKit", "WitanCrypto", "WitanDraw", "WitanState"]),
    .testTarget(
      name: "WitanTests",
      dependencies: ["WitanTestSupport", "WitanPropertyKit", "Witan", "WitanCrypto", "WitanDraw"],
      resources: [.copy("Transcripts"), .copy("Golden")]),
    .testTarget(
      name: "WitanProofsTests",
      dependencies: [
        "WitanSpecification", "WitanPropertyKit", "WitanTestSupport", "WitanProofs", "Witan",
        "WitanCrypto",
        "WitanDraw",
      ]),
    .testTarget(
      name: "WitanLedgerTests",
      dependencies: [
        "WitanPropertyKit", "WitanTestSupport", "Witan", "WitanCrypto", "WitanDraw", "WitanLedger",
        "WitanProofs",
      ]),
    .testTarget(
      name: "WitanRollupTests",
      dependencies: [
        "WitanPropertyKit", "WitanTestSupport", "Witan", "WitanCrypto", "WitanDraw", "WitanLedger",
        "WitanProofs",
        "WitanRollup",
      ]),
    .testTarget(
      name: "WitanGossipTests",
      dependencies: ["WitanTestSupport", "Witan", "WitanCrypto", "WitanDraw", "WitanGossip"]),
    .testTarget(
      name: "WitanEventsTests",
      dependencies: [
        "WitanPropertyKit", "WitanEventFiles", "WitanEvents", "Witan", "WitanCrypto", "WitanDraw",
        "WitanText",
      ]),
    .testTarget(
      name: "WitanReportTests",
      dependencies: [
        "WitanPropertyKit", "Witan", "WitanDraw", "WitanEvents", "WitanReport", "WitanText",
      ]),
    .testTarget(
      name: "WitanSimulationTests",
      dependencies: [
        "WitanSpecification",
        "WitanTestSupport", "WitanSimulation", "Witan", "WitanCrypto", "WitanDraw", "WitanEvents",
        "WitanLedger",
        "WitanLedgerSimulation", "WitanGossip", "WitanProofs", "WitanTesting", "WitanText",
      ],
      exclude: ["Campaign/Found"], resources: [.copy("Stories")]),
    .testTarget(
      name: "WitanRollupSimulationTests",
      dependencies: [
        "WitanTestSupport", "Witan", "WitanCrypto", "WitanDraw", "WitanEvents", "WitanLedger",
        "WitanGossip",
        "WitanProofs", "WitanReport", "WitanRollup", "WitanRollupSimulation", "WitanSimulation",
      ]),
    .testTarget(
      name: "WitanNodeTests",
      dependencies: [
        "CWitanSystem", "WitanTestSupport", "CWitanTLS", "WitanPropertyKit", "WitanNode", "Witan",
        "WitanCommand",
        "WitanCrypto",
        "WitanDraw",
        "WitanClient", "WitanLedger", "WitanNodeProofs", "WitanProofs",
      ]),
    .testTarget(
      name: "WitanServiceTests",
      dependencies: [
        "WitanPropertyKit", "WitanDraw", "WitanEvents", "WitanLedger", "WitanLedgerNode",
        "WitanNode",
        "WitanService", "WitanText",
      ]),
    .testTarget(
      name: "WitanCommandTests",
      dependencies: [
        "WitanTestSupport", "WitanCommand", "Witan", "WitanCrypto", "WitanDraw", "WitanEventFiles",
        "WitanEvents",
        "WitanGossip", "WitanNode", "WitanReport", "WitanRollup", "WitanRollupSimulation",
        "WitanLedgerSimulation", "WitanSimulation", "WitanText",
      ]),
    .testTarget(
      name: "SystemTests",
      dependencies: [
        "WitanTestSupport", "Witan", "WitanCommand", "WitanCrypto", "WitanDraw",
        "WitanLedgerSimulation",
        "WitanNode",
        "WitanSimulation",
        "WitanText",
      ]),
    .testTarget(
      name: "WitanPropertyTests",
      dependencies: [
        "WitanPropertyKit", "WitanSimulation", "Witan", "WitanCrypto", "WitanDraw", "WitanEvents",
        "WitanLedger", "WitanLedgerTesting", "WitanLedgerSimulation", "WitanProofs",
      ]),
    .testTarget(
      name: "WitanFuzzTargetsTests",
      dependencies: ["WitanFuzzTargets", "WitanPropertyKit", "Witan", "WitanCrypto", "WitanDraw"]),
    .testTarget(name: "WitanTidyTests"),
  ],
  swiftLanguageModes: [.v6]
)

let paths = [
  "WitanText": "Sources/Support/WitanText",
  "WitanTextTests": "Tests/Unit/Support/WitanTextTests",
  "WitanDraw": "Sources/Support/WitanDraw",
  "WitanDrawTests": "Tests/Unit/Support/WitanDrawTests",
  "CWitanCrypto": "Sources/Support/C/CWitanCrypto",
  "CWitanLMDB": "Sources/Support/C/CWitanLMDB",
  "CWitanLMDBLibrary": "Sources/Support/C/CWitanLMDBLibrary",
  "CWitanHTTP": "Sources/Support/C/CWitanHTTP",
  "CWitanProofWorker": "Sources/Support/C/CWitanProofWorker",
  "CWitanSQLite": "Sources/Support/C/CWitanSQLite",
  "CWitanSodium": "Sources/Support/C/CWitanSodium",
  "CWitanSystem": "Sources/Support/C/CWitanSystem",
  "CWitanTLS": "Sources/Support/C/CWitanTLS",
  "CWitanZ3": "Sources/Support/C/CWitanZ3",
  "Witan": "Sources/Engine/Witan",
  "WitanTests": "Tests/Unit/Engine/WitanTests",
  "WitanCrypto": "Sources/Engine/WitanCrypto",
  "WitanCryptoTests": "Tests/Unit/Engine/WitanCryptoTests",
  "WitanState": "Sources/Engine/WitanState",
  "WitanStateTests": "Tests/Unit/Engine/WitanStateTests",
  "WitanProofs": "Sources/Engine/WitanProofs",
  "WitanProofsTests": "Tests/Unit/Engine/WitanProofsTests",
  "WitanSpecification": "Sources/Engine/WitanSpecification",
  "WitanGossip": "Sources/Engine/WitanGossip",
  "WitanGossipTests": "Tests/Unit/Engine/WitanGossipTests",
  "WitanClient": "Sources/Runtime/WitanClient",
  "WitanNode": "Sources/Runtime/WitanNode",
  "WitanNodeTests": "Tests/Unit/Runtime/WitanNodeTests",
  "WitanNodeProofs": "Sources/Runtime/WitanNodeProofs",
  "WitanEvents": "Sources/Runtime/WitanEvents",
  "WitanEventsTests": "Tests/Unit/Runtime/WitanEventsTests",
  "WitanService": "Sources/Runtime/WitanService",
  "WitanServiceTests": "Tests/Unit/Runtime/WitanServiceTests",
  "WitanDashboard": "Sources/Runtime/WitanDashboard",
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
  "WitanPropertyKit": "Tests/Kit/WitanPropertyKit",
  "WitanShrinking": "Tests/Kit/WitanShrinking",
  "WitanTestSupport": "Tests/Kit/WitanTestSupport",
  "CWitanInterception": "Tests/Kit/CWitanInterception",
  "WitanTesting": "Tests/Kit/WitanTesting",
  "WitanLedgerTesting": "Tests/Kit/WitanLedgerTesting",
  "WitanNodeTesting": "Tests/Kit/WitanNodeTesting",
  "WitanFuzzTargets": "Tests/Kit/WitanFuzzTargets",
  "WitanPropertyKitTests": "Tests/Unit/Kit/WitanPropertyKitTests",
  "WitanTestingTests": "Tests/Unit/Kit/WitanTestingTests",
  "WitanFuzzTargetsTests": "Tests/Unit/Kit/WitanFuzzTargetsTests",
  "WitanTidyTests": "Tests/Unit/WitanTidyTests",
  "WitanPropertyTests": "Tests/Properties",
  "WitanExampleTests": "Tests/Examples/Guides",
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
  "Witan", "WitanCrypto", "WitanDraw", "WitanGossip", "WitanSimulation", "WitanState",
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
