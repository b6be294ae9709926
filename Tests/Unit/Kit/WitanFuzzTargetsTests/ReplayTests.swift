import Foundation
import Testing
import WitanFuzzTargets
import WitanPropertyKit
import WitanTestSupport

/// Replays the corpus, the examples and all past findings without a fuzzer.
struct ReplayTests {
  /// Scanner changes the working directory and output of the process, so it has its own.
  private static let shared = FuzzTarget.all.filter { $0.name != "Scanner" }

  @Test(
    "No known input leads to a finding",
    arguments: shared)
  func replay(_ target: FuzzTarget) throws {
    let inputs = try FuzzFolder.inputs(of: target)
    #expect(!inputs.isEmpty, "\(target.name) has no corpus")

    let examples = target.examples.map { (name: "example", bytes: $0) }
    for (name, bytes) in inputs + examples {
      if case .found(let finding) = target.run(bytes) {
        Issue.record("\(name): \(finding)\n\(target.description(of: bytes) ?? "")")
      }
    }
  }

  @Test("No known script makes the solver write anything", .urgent)
  func scripts() async {
    await #expect(processExitsWith: .success) {
      guard let target = FuzzTarget.named("Scanner") else { exit(2) }
      let inputs = try FuzzFolder.inputs(of: target)
      guard !inputs.isEmpty else { exit(3) }
      for (name, bytes) in inputs + target.examples.map({ (name: "example", bytes: $0) }) {
        if case .found(let finding) = target.run(bytes) {
          print("\(name): \(finding)")
          exit(1)
        }
      }
    }
  }

  @Test("All inputs belong to a target, and have at most 4 MiB in total")
  func folders() throws {
    let names = Set(FuzzTarget.all.map(\.name))
    var size = 0
    for kind in ["Corpus", "Findings"] {
      let folder = FuzzFolder.top.appending(path: kind)
      let found = try FileManager.default.contentsOfDirectory(atPath: folder.path)
        .filter { !$0.hasPrefix(".") }
      #expect(Set(found).isSubset(of: names))
    }
    for target in FuzzTarget.all {
      for (_, bytes) in try FuzzFolder.inputs(of: target) { size += bytes.count }
    }
    #expect(size <= 4 << 20)
  }
}

/// The folders with the inputs of all targets.
enum FuzzFolder {
  static let top = URL(inRepository: "Fuzz")

  static func inputs(of target: FuzzTarget) throws -> [(name: String, bytes: [UInt8])] {
    try ["Findings", "Corpus"].flatMap { kind -> [(name: String, bytes: [UInt8])] in
      let folder = top.appending(path: "\(kind)/\(target.name)")
      guard FileManager.default.fileExists(atPath: folder.path) else { return [] }
      return try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted()
        .filter { !$0.hasPrefix(".") }
        .map { name in
          (
            "\(kind)/\(target.name)/\(name)",
            Array(try Data(contentsOf: folder.appending(path: name)))
          )
        }
    }
  }
}

extension FuzzTarget: CustomTestStringConvertible {
  public var testDescription: String { name }
}
