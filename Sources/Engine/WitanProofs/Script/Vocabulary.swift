/// The predefined names.
enum Vocabulary {
  /// Commands that only query a solver. They are dropped.
  static let queries = words(
    """
    echo eval exit get-assertions get-assignment get-info get-model get-option get-proof get-unsat-assumptions
    get-unsat-core get-value simplify
    """)

  /// Whether an option would write a file, or change a budget or scopes. Others are dropped, but dropping these would
  /// surprise their author.
  static func isRefused(option: String) -> Bool {
    let parts = option.lowercased().split { !$0.isLetter }
    return parts.contains { $0.hasSuffix("limit") || refusedOptions.contains(String($0)) }
  }

  private static let refusedOptions = words("channel dump file global log memory timeout trace")

  /// Names that a script can't define, because its readers rely on them.
  static let reserved = words(
    "! _ as exists forall let match par true false not and or xor => = distinct ite + - * / < <= > >= Bool Int Real"
  )

  /// Z3's other names for standard functions.
  static let aliases = [
    "implies": "=>", "iff": "=", "if": "ite", "bv2int": "bv2nat", "ubv_to_int": "bv2nat",
  ]

  /// Functions of bit vectors with one width, by the number of their arguments.
  static let unaryOfBits = words("bvnot bvneg")
  static let binaryOfBits = words(
    "bvudiv bvurem bvshl bvlshr bvashr bvnand bvnor bvxnor bvsub bvsdiv bvsrem bvsmod")
  static let associativeOfBits = words("bvand bvor bvxor bvadd bvmul")
  static let comparisonsOfBits = words("bvult bvule bvugt bvuge bvslt bvsle bvsgt bvsge")

  /// The beginnings of the names of theories in which Z3 4.8.12 proves false claims, with an alternative.
  private static let remedies: [(remedy: String, prefixes: [String])] = [
    ("use Real, or integers in a smaller unit", ["Float", "RoundingMode", "fp.", "to_fp"]),
    ("use numbers or a datatype", ["String", "Seq", "RegLan", "str.", "seq.", "re.", "\""]),
    (
      "use bit vectors, widened by zero_extend or sign_extend",
      ["int2bv", "nat2bv", "sbv_to", "int_to_bv", "bvsmul", "bvumul"]
    ),
    ("write a product", ["^"]),
  ]

  static func remedy(for name: String) -> String? {
    remedies.first { $0.prefixes.contains(where: name.hasPrefix) }?.remedy
  }

  private static func words(_ text: String) -> Set<String> {
    Set(text.split(whereSeparator: \.isWhitespace).map(String.init))
  }
}
