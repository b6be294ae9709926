import Witan
import WitanText

/// The few steps of a run that explain its failure: who did what, when, and in which view.
///
/// ```
/// What happened at #3 (* is Byzantine):
///   120 ms  view 0  r0       proposed 5410cc26
///   130 ms  view 0  r2 r3*   locked 5410cc26, and sent a commit
/// ```
public struct FailureStory: Hashable, Sendable {
  public struct Line: Hashable, Sendable {
    /// The time at which the first of the nodes took the step.
    public let time: Micros
    /// Nil for a step that belongs to no view, such as a crash.
    public let view: View?
    /// The names of the nodes.
    public let who: String
    public let text: String

    package init(time: Micros, view: View?, who: String, text: String) {
      self.time = time
      self.view = view
      self.who = who
      self.text = text
    }

    /// All but the time, for a page that shows the time as a link.
    var words: String {
      [view.map { "view \($0):" } ?? "", who, text].filter { !$0.isEmpty }.joined(separator: " ")
    }
  }

  public let title: String
  public let lines: [Line]

  package init(title: String, lines: [Line]) {
    self.title = title
    self.lines = lines
  }

  /// The title, with a legend if the lines need one.
  var heading: String {
    title + (lines.contains { $0.who.contains("*") } ? " (* is Byzantine)" : "")
  }
}

extension FailureStory: CustomStringConvertible {
  /// The title, and a table of the lines.
  public var description: String {
    let rows = lines.map { [Human.time($0.time), $0.view.map { "view \($0)" } ?? "", $0.who] }
    let widths = (0..<3).map { column in rows.map { $0[column].count }.max() ?? 0 }
    let texts = zip(rows, lines).map { cells, line in
      let padded = zip(cells, widths).enumerated().filter { $1.1 > 0 }.map { column, cell in
        let gap = String(repeating: " ", count: cell.1 - cell.0.count)
        return column == 0 ? gap + cell.0 : cell.0 + gap
      }
      return ([""] + padded + [line.text]).joined(separator: "  ")
    }
    return (["\(heading):"] + texts).joined(separator: "\n")
  }
}

extension FailureStory {
  package var json: JSON {
    let lines = JSON.list(lines) {
      [
        "microsecond": .unsigned($0.time.rawValue),
        "view": .optional($0.view) { .unsigned($0.rawValue) }, "who": .string($0.who),
        "text": .string($0.text),
      ]
    }
    return ["title": .string(title), "lines": lines]
  }

  package init?(_ json: JSON) {
    guard let title = json["title"]?.string, let all = json["lines"]?.array else { return nil }
    let lines = all.compactMap { line -> Line? in
      guard let time = line["microsecond"]?.unsigned, let who = line["who"]?.string,
        let text = line["text"]?.string
      else { return nil }
      return Line(
        time: Micros(time), view: line["view"]?.unsigned.map { View($0) }, who: who, text: text)
    }
    guard lines.count == all.count else { return nil }
    self.init(title: title, lines: lines)
  }
}

/// In an event, a story is one field.
extension FailureStory: Codable, EventField {
  var field: JSON { json }

  init?(field: JSON) { self.init(field) }
}

extension FailureStory.Line: Codable {}

extension Digest {
  /// A short form that differs from that of each other digest. An attacker can forge a digest that
  /// begins like a true one, so such digests also show the bytes in which they first differ.
  package func short(among others: some Sequence<Digest>) -> String {
    let alike = Set(others.filter { $0.short == short } + [self]).map(\.bytes)
    let places = Set(
      alike.flatMap { one in
        alike.compactMap { other in one.indices.first { one[$0] != other[$0] } }
      })
    return places.isEmpty ? short : "\(short)…\(Hex.encode(places.sorted().map { bytes[$0] }))"
  }
}
