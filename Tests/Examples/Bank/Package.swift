// swift-tools-version: 6.2
import PackageDescription

let package = Package(
  name: "Bank",
  products: [.executable(name: "bank", targets: ["Bank"])],
  dependencies: [.package(name: "Witan", path: "../../..", traits: ["Optimised"])],
  targets: [
    .executableTarget(
      name: "Bank",
      dependencies: [
        .product(name: "WitanNodeProofs", package: "Witan"),
        .product(name: "WitanService", package: "Witan"),
      ]),
    .testTarget(
      name: "BankTests", dependencies: ["Bank", .product(name: "WitanTesting", package: "Witan")]),
  ]
)
