import Foundation
import WitanProofs

extension FuzzTarget {
  static let scanner = FuzzTarget(
    "Scanner", "SMT-LIB scripts: accepted ones must not make the solver read or write files.",
    dictionary: SMTWords.all, examples: SMTWords.scripts
  ) { (bytes) throws(FindingError) in
    guard bytes.count <= 4_096 else { return false }
    guard let script = try? Script(bytes) else { return true }
    try checkText(of: script)
    try SolverSandbox.shared.check { try? solve(about: script) }
    try checkParts(of: bytes)
    return true
  }

  /// Compares a script with two others: itself without one line, and itself with half of its
  /// assertions. If a receipt for one of those would count for the script, Z3 must not prove the one
  /// and refute the other.
  private static func checkParts(of bytes: [UInt8]) throws(FindingError) {
    guard let whole = try? Claim("", script: bytes, budget: 20_000),
      let content = ClaimContent(whole)
    else { return }
    var lines = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
    lines.remove(at: bytes.count % lines.count)
    let shorter = try? Claim("", script: Array(lines.joined(separator: [0x0A])), budget: 20_000)
    let core = stride(from: bytes.count % 2, to: 64, by: 2).map { "a\($0)" }.joined(separator: " ")
    for case let part? in [shorter, ClaimReduction(whole)?.claim(after: "unsat \(core)")]
    where ClaimContent(part)?.isPart(of: content) == true {
      try expect(
        !Z3Solver().ruling(on: part).isProved || Z3Solver().ruling(on: whole).counterexample == nil,
        "part",
        "a proof of a part would count for a false claim")
    }
  }

  /// The text for the solver must be a valid script that is rewritten to itself. Otherwise the
  /// scanner and the solver could disagree about where a word ends, and forbidden commands would
  /// pass.
  private static func checkText(of script: Script) throws(FindingError) {
    let text = script.solverText
    guard let again = try? Script(text) else {
      throw FindingError("rewriting", "the rewritten script is rejected: \(text)")
    }
    try expect(
      again.solverText == text, "rewriting", "rewriting it again changes the script: \(text)")
  }

  private static func solve(about script: Script) throws {
    let context = try SolverContext()
    let solver = try Solver(in: context, budget: 20_000)
    try solver.add(script)
    _ = try solver.check()
  }
}

/// Detects files and output that the solver creates.
///
/// It changes the working directory and the standard output of the whole process.
final class SolverSandbox: @unchecked Sendable {
  // Unchecked: libFuzzer has one thread.

  static let shared = SolverSandbox()

  private static let template = Array("/tmp/witan-scanner-XXXXXX".utf8CString)
  private let sink: CInt

  private init() {
    var file = Self.template
    sink = mkstemp(&file)
    guard sink != -1 else { Self.end("can't create a file for the solver's output") }
    // The file is deleted when the process ends.
    unlink(file)
    SolverContext.limitMemory(megabytes: 256)
  }

  private static func end(_ reason: String) -> Never {
    fatalError("\(reason): \(String(cString: strerror(errno)))")
  }

  /// Calls a closure in a new folder, and throws if it creates a file or prints something.
  func check(_ body: () -> Void) throws(FindingError) {
    var folder = Self.template
    guard let before = getcwd(nil, 0), mkdtemp(&folder) != nil, chdir(folder) == 0 else {
      Self.end("can't create a folder for the solver")
    }
    ftruncate(sink, 0)
    fflush(nil)
    let (output, trouble) = (dup(1), dup(2))
    dup2(sink, 1)
    dup2(sink, 2)
    body()
    fflush(nil)
    dup2(output, 1)
    dup2(trouble, 2)
    close(output)
    close(trouble)
    chdir(before)
    free(before)
    let isEmpty = rmdir(folder) == 0
    let path = String(decoding: folder.dropLast().map { UInt8($0) }, as: UTF8.self)
    try expect(isEmpty, "file", "the solver created a file in \(path)")
    var status = stat()
    fstat(sink, &status)
    try expect(status.st_size == 0, "output", "the solver wrote \(status.st_size) bytes of output")
  }
}
