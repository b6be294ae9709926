// swift-tools-version: 6.3
import PackageDescription

/// The example bank in one target with a web framework. `.ci/checks/external` builds it.
let package = Package(
  name: "BankWithNeighbour",
  dependencies: [.package(name: "Witan", path: "../../../.."), .package(path: "../Neighbour")],
  targets: [
    .executableTarget(
      name: "Bank",
      dependencies: [
        .product(name: "Framework", package: "Neighbour"),
        .product(name: "WitanProofs", package: "Witan"),
        .product(name: "WitanProgram", package: "Witan"),
      ])
  ]
)
