import Foundation
import Testing
import Witan
import WitanDraw
import WitanTestSupport

@testable import WitanProofs

struct DeterminismTests {
  private static let corpus = Corpus.scripts(240, seed: 6)

  private static let claims: [Claim] = corpus.compactMap {
    try? Claim("corpus", script: Array($0.utf8), budget: 200_000)
  }

  private static let z3 = "/usr/bin/z3"

  @Test(
    .sweep, .enabled(if: FileManager.default.isExecutableFile(atPath: z3), "install the z3 package")
  )
  func `the solver agrees with the z3 command`() throws {
    let process = Process()
    process.executableURL = URL(filePath: Self.z3)
    process.arguments = ["-in"]
    let (input, output) = (Pipe(), Pipe())
    process.standardInput = input
    process.standardOutput = output
    try process.run()
    let script =
      Self.corpus.map { "(reset)\($0)(check-sat)" }.joined(separator: "\n")
    Thread.detachNewThread {
      input.fileHandleForWriting.write(Data(script.utf8))
      try? input.fileHandleForWriting.close()
    }
    let answers = String(
      decoding: try output.fileHandleForReading.readToEnd() ?? Data(), as: UTF8.self)
    process.waitUntilExit()
    let lines = answers.split(separator: "\n").map(String.init)
    let words = Z3Solver().rulings(on: Self.claims).map { ruling in
      switch ruling.outcome {
      case .proved: "unsat"
      case .refuted: "sat"
      default: ruling.outcome.description
      }
    }
    #expect(lines.count == 240)
    for (index, (mine, theirs)) in zip(words, lines).enumerated() {
      // For products of reals the solver uses an engine that is sound but decides fewer of them.
      if mine.hasPrefix("undecided"), Self.corpus[index].contains("QF_NRA") { continue }
      #expect(mine == theirs, "\(Self.corpus[index])")
    }
    for answer in ["sat", "unsat"] { #expect(words.count { $0 == answer } > 60) }
  }

  @Test func `rulings depend neither on threads nor on the order of claims`() async throws {
    let claims = Array(Self.claims.prefix(isSweeping ? 60 : 24))
    let alone = Z3Solver().rulings(on: claims)
    await withTaskGroup(of: (Int, Ruling).self) { group in
      for round in 0..<3 {
        for index in claims.indices {
          let claim = claims[(index * 7 + round) % claims.count]
          group.addTask { ((index * 7 + round) % claims.count, Z3Solver().ruling(on: claim)) }
        }
      }
      for await (index, ruling) in group { #expect(ruling == alone[index]) }
    }
  }

  @Test func `no proof exceeds its budget`() throws {
    // Z3 simplifies the last one on assertion, before its search starts.
    let equations = (1...2_000).map { "(= \($0) \($0))" }.joined(separator: " ")
    let scripts = Self.corpus.prefix(60) + ["(assert (not (and \(equations))))"]
    var proved = 0
    for budget in [200, 400, 1_000] as [UInt32] {
      for script in scripts {
        let claim = try Claim("small", script: Array(script.utf8), budget: budget)
        let ruling = Z3Solver().ruling(on: claim)
        guard ruling.isProved else { continue }
        proved += 1
        #expect(ruling.resources <= UInt64(budget), "\(script.prefix(200))")
      }
    }
    #expect(proved > 0)
  }

  @Test func `difficulty is the solver's work plus the size`() throws {
    func pigeons(_ count: Int) throws -> Ruling {
      var text = ""
      for pigeon in 0...count {
        for hole in 0..<count { text += "(declare-const p\(pigeon)_\(hole) Bool)" }
      }
      for pigeon in 0...count {
        text += "(assert (or" + (0..<count).map { " p\(pigeon)_\($0)" }.joined() + " false))"
      }
      for hole in 0..<count {
        for first in 0...count {
          for second in 0..<first {
            text += "(assert (not (and p\(first)_\(hole) p\(second)_\(hole))))"
          }
        }
      }
      let claim = try Claim("pigeons", script: Array(text.utf8))
      let ruling = Z3Solver().ruling(on: claim)
      #expect(ruling.isProved)
      #expect(ruling.difficulty == ruling.resources + UInt64(claim.tokenCount))
      return ruling
    }
    let rulings = try (2...5).map(pigeons)
    for (smaller, larger) in zip(rulings, rulings.dropFirst()) {
      #expect(larger.resources > smaller.resources)
      #expect(larger.difficulty > smaller.difficulty)
    }
  }
}
