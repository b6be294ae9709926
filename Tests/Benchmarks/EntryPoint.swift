import Foundation
import WitanText

/// `witan-bench [NAME…] [--json] [--list] [--page]`
@main
enum EntryPoint {

  private static let all =
    ProofBenchmarks.all + LedgerBenchmarks.all + SimulationBenchmarks.all + RollupBenchmarks.all
    + EventBenchmarks.all + NodeBenchmarks.all + ApplicationBenchmarks.all + StateBenchmarks.all

  private static let help = """
    witan-bench: measure speed and memory

    Usage: witan-bench [NAME…] [--json] [--list] [--page]

    Runs the benchmarks with these names, or of these groups; by default all. Exits
    with 1 if a goal is missed. The groups "node" and "state" need witan in the same
    folder; "state" takes half an hour and 20 GB of disk.
    --page prints the page "Performance" of the documentation instead.

    Example:
      swift build -c release && .build/release/witan-bench ledger node.latency
    """

  static func main() {
    let arguments = Array(CommandLine.arguments.dropFirst())

    guard !arguments.contains("--help") else { return print(help) }
    let names = arguments.filter { !["--json", "--list", "--page"].contains($0) }
    for name in names where !all.contains(where: { $0.matches(name) }) {
      end("there is no benchmark \(name.quoted); see witan-bench --list", code: 2)
    }
    let chosen = all.filter { names.isEmpty || names.contains(where: $0.matches) }
    guard !arguments.contains("--list") else {
      for benchmark in chosen { print(column(benchmark.name, 26) + benchmark.summary) }
      return
    }
    #if DEBUG
      warn("this is a debug build, which is much slower; build with -c release")
    #endif
    do {
      guard !arguments.contains("--page") else { return print(try page(of: chosen)) }
      let met = try chosen.map { try run($0, printsJSON: arguments.contains("--json")) }
      exit(met.contains(false) ? 1 : 0)
    } catch { end("\(error)", code: 5) }
  }

  private static func page(of benchmarks: [Benchmark]) throws -> String {
    let rows = try benchmarks.map {
      let (value, yardstick) = try $0.measure()
      warn("\($0.name): \(value) \(yardstick.map { "beside \($0)" } ?? "")")
      let ratio = yardstick.map { "\(Human.decimal(value / $0, places: 2)) × " } ?? ""
      return
        "| `\($0.name)` | \($0.summary) | \($0.unit.text(value)) | \(ratio)\($0.yardstick ?? "") |"
    }
    let processors = ProcessInfo.processInfo.activeProcessorCount
    return """
      # Performance

      The results of `witan-bench` on a shared machine with \(processors) processors, in an optimised build.

      ## Overview

      `.ci/nightly bench` writes this page. Times on such a machine vary by a factor of two. The four nodes and their
      clients share its processors, and use TLS and synced journals.

      | benchmark | measures | result | which is |
      |---|---|--:|---|
      \(rows.joined(separator: "\n"))
      """
  }

  /// Prints the result, and returns whether the goal is met.
  private static func run(_ benchmark: Benchmark, printsJSON: Bool) throws -> Bool? {
    let (value, yardstick) = try benchmark.measure()
    let ratio = yardstick.map { value / $0 }
    let isMet = benchmark.goal.map { ratio ?? value <= $0 }
    let record: JSON = [
      "name": .string(benchmark.name), "value": .number(value),
      "unit": .string(benchmark.unit.rawValue),
      "yardstick": .optional(benchmark.yardstick, JSON.string),
      "yardstickValue": .optional(yardstick, JSON.number), "ratio": .optional(ratio, JSON.number),
      "goal": .optional(benchmark.goal, JSON.number), "met": .optional(isMet, JSON.bool),
    ]
    let line = [
      column(benchmark.name, 26), column(benchmark.unit.text(value), 11),
      column(ratio.map { "\(Human.decimal($0, places: 2)) ×" } ?? "", 9),
      column(isMet.map { $0 ? "met" : "missed" } ?? "", 8), benchmark.goalText ?? "",
    ]
    FileHandle.standardOutput.write(Data("\(printsJSON ? record.text : line.joined())\n".utf8))
    return isMet
  }

  private static func column(_ text: String, _ width: Int) -> String {
    text + String(repeating: " ", count: max(1, width - text.count))
  }

  private static func warn(_ text: String) {
    FileHandle.standardError.write(Data("witan-bench: \(text)\n".utf8))
  }

  private static func end(_ text: String, code: Int32) -> Never {
    warn(text)
    exit(code)
  }
}
