// swift-tools-version: 6.3
import PackageDescription

/// One program for all targets. The environment selects the target.
let package = Package(
  name: "Fuzz",
  // Without the trait Optimised, the first program is built in a few minutes.
  dependencies: [.package(name: "Witan", path: "..", traits: [])],
  targets: [
    .target(name: "CCounters"),
    .executableTarget(
      name: "Fuzzer",
      dependencies: ["CCounters", .product(name: "WitanFuzzTargets", package: "Witan")]),
  ],
  swiftLanguageModes: [.v6]
)
