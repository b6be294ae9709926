// swift-tools-version: 6.3
import PackageDescription

let witan: [Target.Dependency] = [
  .product(name: "WitanProofs", package: "Witan"),
  .product(name: "WitanProgram", package: "Witan"),
]

let package = Package(
  name: "Bank",
  platforms: [.macOS(.v15)],
  products: [.executable(name: "bank", targets: ["Bank"])],
  dependencies: [.package(name: "Witan", path: "../../..")],
  targets: [
    .executableTarget(name: "Bank", dependencies: witan),
    .testTarget(
      name: "BankTests",
      dependencies: witan + ["Bank", .product(name: "WitanTesting", package: "Witan")]),
  ]
)
