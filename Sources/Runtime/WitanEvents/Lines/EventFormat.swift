import WitanText

/// The format of a file of events, chosen by the file's extension.
public enum EventFormat: String, CaseIterable, Sendable {
  /// A database, for large runs and selective queries.
  case sqlite
  /// A JSON object per line, for `jq`. Witan only writes it.
  case jsonLines = "jsonl"
  /// A table with fixed columns, for spreadsheets and data frames. Only the dashboard reads it.
  case csv

  public init(of path: String) throws(WitanError) {
    guard let format = Self.allCases.first(where: { path.hasSuffix(".\($0.rawValue)") }) else {
      throw WitanError(
        path, problem: "its extension isn't a format",
        remedy: "give a name that ends in .sqlite, .jsonl or .csv")
    }
    self = format
  }
}
