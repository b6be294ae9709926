import Foundation
import WitanTestSupport

/// The JSON result of `witan simulate`. Decoding fails if a documented field is missing.
struct RunResult: Decodable {
  struct Finality: Decodable {
    let p50: Double?
    let p99: Double?
    let max: Double?
  }

  struct Violation: Decodable {
    let kind: String
    let replica: Int
    let sequence: Int
    let detail: String
  }

  struct FoundEvidence: Decodable {
    let culprit: Int
    let bytes: String
  }

  struct Culprit: Decodable {
    let replica: Int
    let adversaries: [String]
    let withheld: Int
    let givenUp: Int
    let convictedMillis: Double?
  }

  struct Story: Decodable {
    struct Line: Decodable {
      let who: String
      let text: String
    }

    let lines: [Line]
  }

  let seed: UInt64
  let replicas: Int
  let faulty: Int
  let adversaries: [String]
  let decided: Int
  let safe: Bool
  let live: Bool
  let reasons: [String]
  let stall: Story?
  let views: Int
  let suspicions: Int
  let messages: Int
  let bytes: Int
  let virtualMillis: Double
  let finalityMillis: Finality
  let digest: String
  let stateRoots: [String]
  let culprits: [Culprit]
  let violations: [Violation]
  let evidence: [FoundEvidence]
  let wallMillis: Double

  /// Decodes the last line of a session.
  init(_ session: Session) throws {
    let line = session.output.split(separator: "\n").last.map(String.init) ?? ""
    self = try JSONDecoder().decode(RunResult.self, from: Data(line.utf8))
  }

  /// Runs `witan simulate --json` with these options.
  init(of options: String) throws { try self.init(Session(line: "simulate --json \(options)")) }
}

/// A scenario file that is deleted with this object.
final class ScenarioFile {
  private let folder: TemporaryFolder
  let path: String

  init(_ text: String? = nil) throws {
    folder = try TemporaryFolder()
    path = folder.path("test.scenario")
    if let text { _ = try folder.write(text, to: "test.scenario") }
  }

  /// Empty if there is no file.
  var text: String { (try? folder.text("test.scenario")) ?? "" }
}
