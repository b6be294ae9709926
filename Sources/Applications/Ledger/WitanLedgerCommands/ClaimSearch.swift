import CWitanSystem
import Witan
import WitanProgram
import WitanProofs
import WitanSystem
import WitanText

/// Runs a solver's program to find the assertions that the proofs of claims need.
struct ClaimSearch: Sendable {
  /// A shell command, to which the name of a file is added. Nil for z3.
  var program: String?
  var time = Micros.seconds(10)

  /// The exit code of a shell that can't find a program.
  private static let notFound: Int32 = 127

  static let timeHelp =
    "processor time for finding the assertions that a claim needs; 0s takes claims whole"
  static let programHelp = "solver for that search, like 'cvc5 --enum-inst'; default: z3"

  private struct Search {
    let index: Int
    let reduction: ClaimReduction
    let process: ChildProcess
    let answer: String
    /// The uptime at which a solver is stopped that has hung without using its processor time.
    let deadline: Micros
  }

  /// For each claim, a smaller one that implies it, or nil if none was found. The smaller claims may
  /// be false, or too hard for their budget.
  func reductions(of claims: [Claim], _ output: Output) throws -> [Claim?] {
    var smaller = [Claim?](repeating: nil, count: claims.count)
    guard time > 0 else { return smaller }
    let folder = try TextFile.makeFolder(
      below: witan_getenv("TMPDIR").map { String(cString: $0) } ?? "/tmp")
    var waiting = claims.indices[...]
    var running: [Search] = []
    defer {
      for search in running { search.process.kill() }
      TextFile.deleteFolder(folder)
    }
    let progress = output.progress("searching for proofs")
    while !waiting.isEmpty || !running.isEmpty {
      progress.update(claims.count - waiting.count - running.count, of: claims.count)
      while running.count < witan_processors(), let index = waiting.popFirst() {
        guard let reduction = ClaimReduction(claims[index]) else { continue }
        running.append(try begin(reduction, at: index, in: folder))
      }
      for search in running where SystemClock.uptime > search.deadline { search.process.kill() }
      guard let place = running.firstIndex(where: { $0.process.exitCode != nil }) else {
        SystemClock.sleep(for: .milliseconds(2))
        continue
      }
      let search = running.remove(at: place)
      guard search.process.exitCode != Self.notFound else {
        progress.finish()
        try reportMissingProgram(to: output)
        break
      }
      let answer = (try? TextFile.readBytes(search.answer, limit: 1 << 20)) ?? []
      smaller[search.index] = search.reduction.claim(after: String(decoding: answer, as: UTF8.self))
    }
    return smaller
  }

  private func begin(_ reduction: ClaimReduction, at index: Int, in folder: String) throws -> Search
  {
    let question = "\(folder)/\(index).smt2"
    let answer = "\(folder)/\(index).answer"
    try TextFile.write(reduction.question, to: question)
    // Limit processor time rather than real time, so that a busy machine finds the same assertions,
    // and so that the solver ends even if this program is killed.
    let seconds = (time + 999_999).rawValue / 1_000_000
    let script = "ulimit -c 0; ulimit -t \(seconds); exec \(program ?? "z3") \"$0\""
    let process = try ChildProcess(
      ["-c", script, question], executable: "/bin/sh", log: "/dev/null", output: answer)
    return Search(
      index: index, reduction: reduction, process: process, answer: answer,
      deadline: SystemClock.uptime + .seconds(seconds) * 10)
  }

  private func reportMissingProgram(to output: Output) throws {
    guard let program else {
      return output.note("the program z3 isn't installed, so the claims are sent whole")
    }
    throw WitanError(
      "--search-with \(program.quoted) can't be started",
      remedy: "give an installed solver that reads an SMT-LIB file, like cvc5")
  }
}
