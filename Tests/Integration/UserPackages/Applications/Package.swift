// swift-tools-version: 6.1
import PackageDescription

/// A user's package that needs only WitanTesting. `.ci/checks/external` tests it.
let package = Package(
  name: "Applications",
  dependencies: [.package(name: "Witan", path: "../../../..")],
  targets: [
    .testTarget(
      name: "ApplicationsTests", dependencies: [.product(name: "WitanTesting", package: "Witan")])
  ]
)
