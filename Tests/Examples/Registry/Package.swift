// swift-tools-version: 6.3
import PackageDescription

let package = Package(
  name: "Registry",
  platforms: [.macOS(.v15)],
  products: [.executable(name: "registry", targets: ["Registry"])],
  dependencies: [.package(name: "Witan", path: "../../..")],
  targets: [
    .executableTarget(
      name: "Registry",
      dependencies: [
        .product(name: "WitanProofs", package: "Witan"),
        .product(name: "WitanProgram", package: "Witan"),
      ]),
    .testTarget(
      name: "RegistryTests",
      dependencies: ["Registry", .product(name: "WitanTesting", package: "Witan")]),
  ]
)
