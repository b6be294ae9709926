// swift-tools-version: 6.3
import PackageDescription

/// One program for all targets. The environment selects the target.
let package = Package(
  name: "Fuzz",
  traits: [.trait(name: "Optimised", description: "The engine and the simulator are optimised.")],
  dependencies: [
    .package(
      name: "Witan", path: "..",
      traits: [.trait(name: "Optimised", condition: .when(traits: ["Optimised"]))])
  ],
  targets: [
    .target(name: "CCounters"),
    .executableTarget(
      name: "Fuzzer",
      dependencies: ["CCounters", .product(name: "WitanFuzzTargets", package: "Witan")]),
  ],
  swiftLanguageModes: [.v6]
)
