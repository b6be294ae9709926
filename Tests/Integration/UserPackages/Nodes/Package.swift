// swift-tools-version: 6.3
import PackageDescription

/// A user's package with a node and a client. `.ci/checks/external` tests it.
let package = Package(
  name: "Nodes",
  dependencies: [.package(name: "Witan", path: "../../../..")],
  targets: [
    .target(name: "Guest", dependencies: [.product(name: "WitanClient", package: "Witan")]),
    .testTarget(
      name: "NodesTests",
      dependencies: ["Guest", .product(name: "WitanService", package: "Witan")]),
  ]
)
