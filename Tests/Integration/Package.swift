// swift-tools-version: 6.3
import PackageDescription

// The tests of real processes, of the command and of long studies, and the benchmarks. They need Linux.
// Run them with `.ci/test --integration`, or `swift test --package-path Tests/Integration`.

/// These targets use Witan's `package` declarations, so they are compiled under its name. SwiftPM derives
/// that from the name of the checkout's folder.
let checkout = Context.packageDirectory.split(separator: "/").dropLast(2).last ?? ""
let identifier = checkout.lowercased().enumerated().map {
  $1.isLetter || $1.isNumber && $0 > 0 ? $1 : "_"
}
let asPartOfWitan: [SwiftSetting] = [.unsafeFlags(["-package-name", String(identifier)])]

func test(_ name: String) -> Target {
  .testTarget(
    name: name, dependencies: ["Harness", "TestSupport"], path: name, packageAccess: false,
    swiftSettings: asPartOfWitan)
}

func program(_ name: String, excluding paths: [String] = []) -> Target {
  .executableTarget(
    name: name, dependencies: ["Harness"], path: name, exclude: paths, packageAccess: false,
    swiftSettings: asPartOfWitan)
}

let package = Package(
  name: "Integration",
  platforms: [.macOS(.v15)],
  products: [
    .executable(name: "witan-bench", targets: ["Benchmarks"]),
    .executable(name: "registry", targets: ["Registry"]),
  ],
  traits: [.trait(name: "Optimised", description: "The engine and the simulator are optimised.")],
  dependencies: [
    .package(
      name: "Witan", path: "../..",
      traits: [.trait(name: "Optimised", condition: .when(traits: ["Optimised"]))])
  ],
  targets: [
    .target(
      name: "Harness",
      dependencies: [
        .product(name: "WitanApplications", package: "Witan"),
        .product(name: "witan", package: "Witan"),
      ], path: "Harness", packageAccess: false, swiftSettings: asPartOfWitan),
    // Links to the files of WitanTestSupport, which is no product.
    .target(name: "TestSupport", path: "TestSupport"),
    // Links to the example, so that tests can run its program without building Witan again.
    .executableTarget(
      name: "Registry", dependencies: [.product(name: "WitanProgram", package: "Witan")],
      path: "Registry"),
    test("CommandTests"),
    test("ProcessTests"),
    test("StudyTests"),
    program("Benchmarks", excluding: ["Peers/probe.c"]),
    program("Floods"),
    program("Year"),
  ]
)
