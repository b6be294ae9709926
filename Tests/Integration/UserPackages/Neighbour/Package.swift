// swift-tools-version: 6.1
import PackageDescription

/// Stands for SwiftNIO, Vapor and others: it has their names of targets and types.
let package = Package(
  name: "Neighbour",
  products: [
    .library(name: "Framework", targets: ["Framework", "Benchmarks", "CSQLite", "CSystem"])
  ],
  targets: [
    .target(name: "Framework", dependencies: ["Benchmarks", "CSQLite", "CSystem"]),
    .target(name: "Benchmarks"),
    .target(name: "CSQLite"),
    .target(name: "CSystem"),
  ]
)
