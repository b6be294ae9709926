// swift-tools-version: 6.3
import PackageDescription

let witan: [Target.Dependency] = [
  .product(name: "WitanProofs", package: "Witan"),
  .product(name: "WitanProgram", package: "Witan"),
]

let package = Package(
  name: "Registry",
  platforms: [.macOS(.v15)],
  products: [.executable(name: "registry", targets: ["Registry"])],
  dependencies: [.package(name: "Witan", path: "../../..")],
  targets: [
    .executableTarget(name: "Registry", dependencies: witan),
    .testTarget(
      name: "RegistryTests",
      dependencies: witan + ["Registry", .product(name: "WitanTesting", package: "Witan")]),
  ]
)
