extension FuzzTarget {
  /// The first byte of an input selects the format.
  static let decode = FuzzTarget(
    "Decode", "Every serialisation format: messages, journal records, claims, files.",
    dictionary: Format.dictionary, examples: Format.inputs
  ) { (bytes) throws(FindingError) in
    guard let first = bytes.first, Int(first) < Format.all.count else { return false }
    return try Format.all[Int(first)].check(Array(bytes.dropFirst()))
  }
}

extension Format {
  /// Append new formats at the end: inputs refer to formats by index.
  static let all: [Format] =
    core + certificates + claims + ledger + addresses + texts + states + json + contracts
    + workers + applications

  /// The examples of all formats, each with the index of its format.
  static var inputs: [[UInt8]] {
    all.enumerated().flatMap { index, format in
      // A test reports examples that can't be made.
      ((try? format.examples()) ?? []).map { [UInt8(index)] + $0 }
    }
  }
}
