import Foundation
import Witan
import WitanLedgerSimulation

@testable import WitanSimulation

/// A scenario with expectations: a file in `Stories`, whose first comment has lines that begin with
/// `expect:`.
struct Story: Sendable {
  /// An expected outcome.
  enum Expectation: Sendable {
    /// No violation: `safe`.
    case safe
    /// All blocks are decided within the limit, and all requests executed afterwards: `live`.
    case live
    /// Progress stops for a reason, and its story contains these words: `stuck: r0 r3 down`.
    case stuck(String)
    /// Progress continues after healing: `recovers`.
    case recovers
    /// No block is decided within a span: `halts 3s..20s`.
    case halts(TimeSpan)
    /// A block is decided within a span: `decides 3s..20s`.
    case decides(TimeSpan)
    /// Correct replicas decided different blocks, and an audit convicts exactly these: `forked,
    /// convicts 0,1`.
    case forked(NodeSet)
    /// The reported evidence convicts exactly these: `convicts 0`.
    case convicts(NodeSet)
    /// At least this many views are requested: `views 3`.
    case views(Int)
    /// No view change: `steady`.
    case steady
    /// All correct members that run end in this epoch: `epoch 1`.
    case epoch(UInt64)
    /// These replicas install a state of others: `transfers 3`.
    case transfers(NodeSet)
    /// These replicas find their disk damaged: `unfit 3`.
    case unfit(NodeSet)
    /// These replicas wait because of a full disk: `stalls 3`.
    case stalls(NodeSet)
    /// Malformed or unsigned messages are rejected: `refuses`.
    case refuses
  }

  let name: String
  let text: String
  let scenario: Scenario
  let expectations: [Expectation]

  /// All valid stories, by name.
  static let all = files.compactMap { try? Story($0) }

  static let files: [String] = {
    let names = (try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? []
    return names.filter { $0.hasSuffix(".scenario") }.sorted()
  }()

  private static let folder = URL(filePath: #filePath).appending(path: "../../Stories").standardized
  private static let mark = "expect:"

  init(_ file: String) throws {
    let text = try String(contentsOf: Self.folder.appending(path: file), encoding: .utf8)
    try self.init(name: String(file.dropLast(".scenario".count)), text: text)
  }

  init(name: String, text: String) throws {
    self.name = name
    self.text = text
    scenario = try Scenario(parsing: text)
    expectations = try scenario.story.filter { $0.hasPrefix(Self.mark) }.map {
      try Self.expectation($0.dropFirst(Self.mark.count).trimmingCharacters(in: .whitespaces))
    }
  }

  private static func expectation(_ line: String) throws -> Expectation {
    if line.hasPrefix("stuck: ") { return .stuck(String(line.dropFirst(7))) }
    let words = line.split(separator: " ").map(String.init)
    switch (words.first, words.count) {
    case ("safe", 1): return .safe
    case ("live", 1): return .live
    case ("recovers", 1): return .recovers
    case ("steady", 1): return .steady
    case ("refuses", 1): return .refuses
    case ("halts", 2): return .halts(try TimeSpan(parsing: words[1]))
    case ("decides", 2): return .decides(try TimeSpan(parsing: words[1]))
    case ("forked,", 3) where words[1] == "convicts":
      return .forked(try NodeSet(parsing: words[2]))
    case ("convicts", 2): return .convicts(try NodeSet(parsing: words[1]))
    case ("views", 2): return .views(try number(words[1]))
    case ("epoch", 2): return .epoch(UInt64(try number(words[1])))
    case ("transfers", 2): return .transfers(try NodeSet(parsing: words[1]))
    case ("unfit", 2): return .unfit(try NodeSet(parsing: words[1]))
    case ("stalls", 2): return .stalls(try NodeSet(parsing: words[1]))
    default: throw Nonsense(line: line)
    }
  }

  private static func number(_ word: String) throws -> Int {
    guard let number = Int(word), number >= 0 else { throw Nonsense(line: word) }
    return number
  }

  /// An unknown expectation.
  struct Nonsense: Error {
    let line: String
  }
}
