import Witan

extension Claim {
  /// The identity of the statement: the text that the solver reads, and whether it is claimed to be
  /// satisfiable. Title, budget, witness, comments, layout, attributes, logic and the choice of
  /// names don't change it.
  public var theorem: Digest {
    var writer = ByteWriter()
    writer.write(bytes: Array("witan/1t".utf8))
    writer.write(expectation == .unsatisfiable)
    // No generated text begins with a zero.
    writer.write(
      bytes: (try? Script(ignoringOptionsOf: script)).map { Array($0.solverText.utf8) } ?? [0]
        + script)
    return SHA256.hash(writer.bytes)
  }

  /// The number of tokens that the solver reads, or zero if the script can't be read.
  public var tokenCount: Int {
    guard let script = try? Script(script) else { return 0 }
    guard case .satisfiable(let witness) = expectation else { return script.tokenCount }
    return ((try? script.substituting(witness)) ?? script).tokenCount
  }
}
