import Foundation
import WitanReport
import WitanText

/// A part of the page "Performance and limits", in Markdown.
struct Section {
  let title: String
  private(set) var text = ""
  /// SVG by the name of its file.
  private var plots: [String: String] = [:]
  private(set) var isMet = true

  init(_ title: String) { self.title = title }

  mutating func add(_ paragraph: String) { text += "\(paragraph)\n\n" }

  mutating func add(table rows: [[String]], _ heads: String...) {
    let rule = heads.indices.map { column in
      rows.allSatisfy { $0[column].first?.isNumber ?? true } ? "--:" : "---"
    }
    add(
      ([heads, rule] + rows).map { "| \($0.joined(separator: " | ")) |" }.joined(separator: "\n"))
  }

  mutating func add(_ chart: LineChart, as name: String) {
    plots["\(name).svg"] = chart.image
    add("![\(chart.title)](\(name).svg)")
  }

  /// Records whether a figure is within its bounds, and warns if it isn't. The page shows only the figure.
  mutating func check(_ name: String, _ figure: Double, isIn bounds: ClosedRange<Double>) {
    guard !bounds.contains(figure) else { return }
    isMet = false
    let bound =
      bounds.lowerBound > 0
      ? "least \(bounds.lowerBound.shortDescription)" : "most \(bounds.upperBound.shortDescription)"
    EntryPoint.warn("\(name): \(figure.asRatio), but should be at \(bound)")
  }

  var markdown: String {
    let info = ProcessInfo.processInfo
    let model = (try? output(of: "grep", "-m1", "model name", "/proc/cpuinfo"))?.split(
      separator: ": "
    ).last?.dropLast()
    return "## \(title)\n\n\(text)*Measured on \(Date().ISO8601Format().prefix(10)) with "
      + "\(info.activeProcessorCount) cores (\(model ?? "unknown")) and \(Human.bytes(info.physicalMemory)).*\n"
  }

  /// Replaces the section with this title, or appends it. Plots go beside the page.
  func write(to path: String) throws {
    let page = URL(filePath: path)
    var parts = ((try? String(contentsOf: page, encoding: .utf8)) ?? "# Performance and limits\n")
      .components(separatedBy: "\n## ")
    let index = parts.firstIndex { $0.hasPrefix("\(title)\n") } ?? parts.count
    parts[index..<min(index + 1, parts.count)] = [String(markdown.dropFirst(3))]
    try Data(parts.joined(separator: "\n## ").utf8).write(to: page)
    for (name, plot) in plots {
      try Data(plot.utf8).write(to: page.deletingLastPathComponent().appending(path: name))
    }
  }
}

extension Double {
  var asCount: String { self < 10 ? asRatio : Human.count(Int(rounded())) }
  var asRatio: String { Human.decimal(self, places: 2) }
  var asTime: String { Human.time(nanoseconds: self * 1e9) }
  var asBytes: String { Human.bytes(Int(rounded())) }
}
