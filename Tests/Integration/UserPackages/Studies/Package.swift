// swift-tools-version: 6.1
import PackageDescription

/// A researcher's package. `.ci/checks/external` runs it.
let package = Package(
  name: "Studies",
  dependencies: [.package(name: "Witan", path: "../../../..")],
  targets: [
    .executableTarget(
      name: "Study",
      dependencies: [
        .product(name: "WitanApplications", package: "Witan")
      ])
  ]
)
