import Witan

extension Claim {
  /// A digest that identifies what the claim states. It covers the normalised text that the solver
  /// reads, and whether that text is claimed to be satisfiable. The claim's title, budget and
  /// witness don't change it, nor do the script's comments, layout, attributes, logic and names.
  public var theorem: Digest {
    var writer = ByteWriter()
    writer.write(bytes: Array("witan/1t".utf8))
    writer.write(expectation == .unsatisfiable)
    // The solver's text lacks the equation of a function that may not terminate. A contradiction
    // without that equation is one with it too, so both are the same theorem. But a solution may break it.
    let parsed = (try? Script(ignoringOptionsOf: script)).flatMap {
      expectation == .unsatisfiable || $0.doubtfulFunction == nil ? $0 : nil
    }
    // Otherwise hash the raw bytes after a zero byte. No normalised text begins with a zero, so such a
    // script can't get the digest of a provable one.
    writer.write(bytes: parsed.map { Array($0.solverText.utf8) } ?? [0] + script)
    return SHA256.hash(writer.bytes)
  }

  /// The number of tokens that the solver reads, or zero if the script can't be read.
  public var tokenCount: Int {
    guard let script = try? Script(script) else { return 0 }
    guard case .satisfiable(let witness) = expectation else { return script.tokenCount }
    return ((try? script.substituting(witness)) ?? script).tokenCount
  }
}
