// swift-tools-version: 6.1
import PackageDescription

/// A user's package that needs only WitanPropertyKit. `.ci/checks/external` tests it.
let package = Package(
  name: "Properties",
  dependencies: [.package(name: "Witan", path: "../../../..")],
  targets: [
    .testTarget(
      name: "PropertiesTests", dependencies: [.product(name: "WitanPropertyKit", package: "Witan")])
  ]
)
