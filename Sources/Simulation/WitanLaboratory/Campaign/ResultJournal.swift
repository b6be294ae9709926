import WitanText

/// Results of a campaign or an experiment, or of a part of it.
protocol JournalledResults: Sendable {
  /// The command that produces them: `campaign`.
  static var command: String { get }
  /// The campaign or experiment. All parts of a campaign or an experiment have the same subject.
  var subject: JSON { get }
  var shard: Shard { get }

  /// Results without entries; nil if the subject isn't valid.
  init?(subject: JSON, shard: Shard)
  /// Adds an entry; false if it is damaged.
  mutating func add(entry: JSON) -> Bool
}

/// A part of a campaign or an experiment, counted from one.
struct Shard: Hashable, Sendable {
  var index: UInt64 = 1
  var count: UInt64 = 1
}

/// A file of JSON Lines from which an interrupted campaign or experiment resumes. The first line
/// describes what was run, each other line is an entry.
struct ResultJournal<Results: JournalledResults> {
  private let file: LineFile

  /// Opens or creates a journal, and replaces `results` by those that it contains.
  init(_ path: String, resuming results: inout Results) throws {
    file = try LineFile(path, isWritable: true)
    guard let old = try Self.read(file, path) else {
      try file.append(Self.heading(of: results).text)
      return
    }
    // Compared as text, because 1.0 is written as 1.
    guard Self.heading(of: old).text == Self.heading(of: results).text else {
      throw WitanError(
        "it holds another \(Results.command), or another part of this one",
        remedy: "give --out another name", in: path)
    }
    results = old
  }

  /// The first failed write. The command still reports its results.
  var loss: WitanError? { file.loss }

  func append(_ entry: JSON) { try? file.append(entry.text) }

  /// The first line.
  static func heading(of results: Results) -> JSON {
    let index = results.shard.index
    let count = results.shard.count
    let shard: JSON = ["shard": .unsigned(index), "shards": .unsigned(count)]
    return .object(results.subject.members + shard.members)
  }

  /// Reads the parts of one campaign or experiment.
  static func readParts(_ paths: [String]) throws -> [Results] {
    var parts: [Results] = []
    for path in paths {
      let part = try read(path)
      let first = parts.first ?? part
      guard part.subject.text == first.subject.text, part.shard.count == first.shard.count else {
        throw WitanError(
          "it belongs to another \(Results.command) than \(paths[0].quotedPath)",
          remedy: "give the parts of one \(Results.command)", in: path)
      }
      if let other = parts.firstIndex(where: { $0.shard == part.shard }) {
        throw WitanError(
          "it holds the same part as \(paths[other].quotedPath)", remedy: "give each part once",
          in: path)
      }
      parts.append(part)
    }
    return parts
  }

  static func read(_ path: String) throws -> Results {
    if let results = try read(LineFile(path, isWritable: false), path) { return results }
    throw WitanError(
      "it is empty", remedy: "give the results of witan \(Results.command) --out", in: path)
  }

  private static func read(_ file: LineFile, _ path: String) throws -> Results? {
    var results: Results?
    try file.read { number, line in
      let json = try? JSON(parsing: line)
      if number > 1 { return json.flatMap { results?.add(entry: $0) } ?? false }
      results = json.flatMap(Self.results(under:))
      guard results != nil else {
        throw WitanError(
          "it doesn't contain results of witan \(Results.command)",
          remedy: "give a file that witan \(Results.command) --out wrote, or a new name",
          at: WitanError.Location(file: path, line: 1))
      }
      return true
    }
    return results
  }

  private static func results(under heading: JSON) -> Results? {
    guard let index = heading["shard"]?.unsigned, let count = heading["shards"]?.unsigned,
      index > 0, index <= count
    else { return nil }
    let subject = heading.members.filter { !["shard", "shards"].contains($0.key) }
    return Results(subject: .object(subject), shard: Shard(index: index, count: count))
  }
}
