import Foundation
import Witan
import WitanText

/// `witan-bench [NAME…] [--json] [--list] [--page FILE]`
@main
enum EntryPoint {

  private static let all =
    ProofBenchmarks.all + LedgerBenchmarks.all + SimulationBenchmarks.all + RollupBenchmarks.all
    + ApplicationBenchmarks.all + BudgetBenchmarks.all + StateBenchmarks.all

  /// Measurements whose results are tables.
  private static let studies:
    [(name: String, summary: String, run: @Sendable () throws -> Section)] = [
      (
        "consortium", "signed transfers between a million accounts, at a steady rate",
        Consortium.table
      ),
      ("peers.local", "four nodes beside four members of etcd", { try Comparison().table() }),
      ("peers.wide", "each kind of call over a wide area, beside etcd", WideArea.table),
      ("limits.costs", "processor time by thread, bytes and signatures of a write", Limits.costs),
      ("limits.syncs", "the syncs for which a request waits in sequence", Limits.syncs),
      ("limits.overload", "twice the load that a network can carry", Limits.overload),
      ("limits.down", "latency while members are down, and with idle keys", Limits.down),
      ("limits.attacked", "the reference consortium beside each adversary", Limits.attacked),
      ("limits.history", "what it costs to keep a history, and to verify it", Limits.history),
      ("limits.growth", "4 to 31 real nodes", Limits.growth),
      ("limits.simulated", "up to 100 simulated members on a wide-area network", Limits.simulated),
    ]

  private static let help = """
    witan-bench: measure speed and memory

    Usage: witan-bench [NAME…] [--json] [--list] [--page FILE]

    Runs the benchmarks with these names, or of these groups; by default all. Exits
    with 1 if a figure exceeds its limit. "peers", "limits" and "state" need witan in
    the same folder. "peers" also needs etcd, and "limits.costs" Valgrind: run
    .ci/setup --peers. "peers.wide" needs root, and registry in the same folder.
    "consortium", "peers" and "limits" always print Markdown.
    --page replaces the measured sections of the page "Performance and limits".

    Example:
      WITAN_TESTS=all swift build -c release
      .build/release/witan-bench ledger peers.local
    """

  static func main() {
    var arguments = Array(CommandLine.arguments.dropFirst())

    if arguments.count == 3, arguments[0] == CountedReads.option {
      let root = Digest(hex: arguments[2]) ?? .zero
      do { return try CountedReads.read(in: arguments[1], root: root) } catch {
        end("\(error)", code: 5)
      }
    }
    if arguments.count == 4, arguments[0] == Consortium.option, let seat = Int(arguments[2]),
      let port = UInt16(arguments[3])
    {
      do { return try Consortium.runNode(in: arguments[1], seat: seat, firstPort: port) } catch {
        end("\(error)", code: 5)
      }
    }
    guard !arguments.contains("--help") else { return print(help) }
    let page = arguments.firstIndex(of: "--page").map { index in
      guard index + 1 < arguments.count, arguments[index + 1].hasSuffix(".md") else {
        end("--page needs a Markdown file, like Performance.md", code: 2)
      }
      return arguments.remove(at: index + 1)
    }
    let names = arguments.filter { !["--json", "--list", "--page"].contains($0) }
    let known = studies.map { ($0.name, $0.summary) } + all.map { ($0.name, $0.summary) }
    func isChosen(_ name: String, by names: [String]) -> Bool {
      names.isEmpty || names.contains { name == $0 || name.hasPrefix($0 + ".") }
    }
    for name in names where !known.contains(where: { isChosen($0.0, by: [name]) }) {
      end("there is no benchmark \(name.quoted); see witan-bench --list", code: 2)
    }
    let chosen = all.filter { isChosen($0.name, by: names) }
    guard !arguments.contains("--list") else {
      for (name, summary) in known where isChosen(name, by: names) {
        print(column(name, 26) + summary)
      }
      return
    }
    #if DEBUG
      warn("this is a debug build, which is much slower; build with -c release")
    #endif
    do {
      var met: [Bool?] = try studies.filter { isChosen($0.name, by: names) }.map { study in
        let section = try study.run()
        FileHandle.standardOutput.write(Data("\(section.markdown)\n".utf8))
        try page.map(section.write)
        return section.isMet
      }
      guard let page else {
        met += try chosen.map { try run($0, printsJSON: arguments.contains("--json")) }
        exit(met.contains(false) ? 1 : 0)
      }
      if !chosen.isEmpty { try section(of: chosen).write(to: page) }
    } catch { end("\(error)", code: 5) }
  }

  private static func section(of benchmarks: [Benchmark]) throws -> Section {
    let rows = try benchmarks.map {
      let value = try $0.measure()
      warn("\($0.name): \($0.unit.text(value))")
      return ["`\($0.name)`", $0.summary, $0.unit.text(value)]
    }
    var section = Section("Other benchmarks")
    section.add(table: rows, "benchmark", "measures", "result")
    return section
  }

  /// Prints the result, and returns whether it is within its limit.
  private static func run(_ benchmark: Benchmark, printsJSON: Bool) throws -> Bool? {
    let value = try benchmark.measure()
    let isMet = benchmark.limit.map { value <= $0 }
    let record: JSON = [
      "name": .string(benchmark.name), "value": .number(value),
      "unit": .string(benchmark.unit.rawValue), "limit": .optional(benchmark.limit, JSON.number),
      "met": .optional(isMet, JSON.bool),
    ]
    let line = [
      column(benchmark.name, 26), column(benchmark.unit.text(value), 11),
      column(isMet.map { $0 ? "met" : "missed" } ?? "", 8),
      benchmark.limit.map { "at most \(benchmark.unit.text($0))" } ?? "",
    ]
    FileHandle.standardOutput.write(Data("\(printsJSON ? record.text : line.joined())\n".utf8))
    return isMet
  }

  private static func column(_ text: String, _ width: Int) -> String {
    text + String(repeating: " ", count: max(1, width - text.count))
  }

  static func warn(_ text: String) {
    FileHandle.standardError.write(Data("witan-bench: \(text)\n".utf8))
  }

  private static func end(_ text: String, code: Int32) -> Never {
    warn(text)
    exit(code)
  }
}
