import Witan
import WitanText

/// Metrics in Prometheus' text format.
package struct MetricsText {
  /// A metric with its samples.
  package struct Family {
    let name: String
    fileprivate(set) var text = ""

    package mutating func sample(_ value: UInt64, _ labels: [(name: String, value: String)] = []) {
      add("\(value)", labels)
    }

    package mutating func sample(_ value: Double, _ labels: [(name: String, value: String)] = []) {
      add(value.shortDescription, labels)
    }

    fileprivate mutating func add(
      _ value: String, _ labels: [(name: String, value: String)], suffix: String = ""
    ) {
      let list = labels.map { "\($0.name)=\"\(Self.escaped($0.value))\"" }.joined(separator: ",")
      text += "\(name)\(suffix)\(list.isEmpty ? "" : "{\(list)}") \(value)\n"
    }

    private static func escaped(_ text: String) -> String {
      text.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"").replacing("\n", with: "\\n")
    }
  }

  package private(set) var text = ""

  package init() {}

  package mutating func counter(_ name: String, _ help: String, _ body: (inout Family) -> Void) {
    add("counter", name, help, body)
  }

  package mutating func gauge(_ name: String, _ help: String, _ body: (inout Family) -> Void) {
    add("gauge", name, help, body)
  }

  /// `counts` has a number for each bound, and then that of the longer spans.
  package mutating func histogram(
    _ name: String, _ help: String, bounds: [Micros], counts: [UInt64], sum: Micros
  ) {
    add("histogram", name, help) { family in
      var total: UInt64 = 0
      for (bound, count) in zip(bounds.map(\.inSeconds.shortDescription) + ["+Inf"], counts) {
        total += count
        family.add("\(total)", [("le", bound)], suffix: "_bucket")
      }
      family.add(sum.inSeconds.shortDescription, [], suffix: "_sum")
      family.add("\(total)", [], suffix: "_count")
    }
  }

  /// Adds quantiles of the spans in memory, with the sum and number of all spans.
  mutating func summary(
    _ name: String, _ help: String, of spans: [Micros], sum: Micros, count: UInt64
  ) {
    let sorted = spans.sorted()
    add("summary", name, help) { family in
      for (label, hundredths) in [("0.5", 50), ("0.99", 99)] where !sorted.isEmpty {
        let span = sorted[min(sorted.count * hundredths / 100, sorted.count - 1)]
        family.sample(span.inSeconds, [("quantile", label)])
      }
      family.add(sum.inSeconds.shortDescription, [], suffix: "_sum")
      family.add("\(count)", [], suffix: "_count")
    }
  }

  private mutating func add(
    _ type: String, _ name: String, _ help: String, _ body: (inout Family) -> Void
  ) {
    var family = Family(name: name)
    body(&family)
    text += "# HELP \(name) \(help)\n# TYPE \(name) \(type)\n\(family.text)"
  }
}
