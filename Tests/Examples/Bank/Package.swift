// swift-tools-version: 6.3
import PackageDescription

let package = Package(
  name: "Bank",
  platforms: [.macOS(.v15)],
  products: [.executable(name: "bank", targets: ["Bank"])],
  dependencies: [.package(name: "Witan", path: "../../..")],
  targets: [
    .executableTarget(
      name: "Bank",
      dependencies: [
        .product(name: "WitanProofs", package: "Witan"),
        .product(name: "WitanProgram", package: "Witan"),
      ]),
    .testTarget(
      name: "BankTests", dependencies: ["Bank", .product(name: "WitanTesting", package: "Witan")]),
  ]
)
