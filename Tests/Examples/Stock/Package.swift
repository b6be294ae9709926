// swift-tools-version: 6.3
import PackageDescription

let package = Package(
  name: "Stock",
  platforms: [.macOS(.v15)],
  products: [.executable(name: "stock", targets: ["Stock"])],
  dependencies: [.package(name: "Witan", path: "../../..")],
  targets: [
    .systemLibrary(name: "CSQLite"),
    .executableTarget(
      name: "Stock", dependencies: ["CSQLite", .product(name: "WitanNode", package: "Witan")]),
  ]
)
