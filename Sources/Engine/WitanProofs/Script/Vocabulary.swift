/// The predefined names of SMT-LIB and Z3 that the parser knows: commands, options and functions.
enum Vocabulary {
  /// Commands that only ask a solver for output, or end the script. The parser accepts them, but
  /// doesn't pass them on to Z3.
  static let queries = words(
    """
    echo eval exit get-assertions get-assignment get-info get-model get-option get-proof get-unsat-assumptions
    get-unsat-core get-value simplify
    """)

  /// Commands that introduce names.
  static let declarations = words(
    """
    declare-const declare-datatype declare-datatypes declare-fun declare-sort define-const define-fun
    define-fun-rec define-funs-rec define-sort
    """)

  /// The options that change a solver's output, limits or search, but not the meaning of a formula.
  /// A script may set them, but they are ignored, because claims are checked with fixed settings.
  /// Any other option is refused.
  static let harmlessOptions = words(
    """
    global_declarations global_decls incremental interactive_mode print_success produce_assertions
    produce_assignments produce_models produce_proofs produce_unsat_assumptions produce_unsat_cores
    type_check verbosity well_sorted_check

    model model.compact model.completion model.partial model.v2 model_compress model_evaluator.completion
    model_validate pi.warnings pp.bv_literals pp.decimal pp.max_depth unsat_core

    memory_max_size reproducible_resource_limit rlimit rlimit_per timeout tlimit tlimit_per

    auto_config fp.spacer.order_children fp.spacer.random_seed nlsat.randomize nlsat.seed nlsat.shuffle_vars
    nnf.sk_hack pi.enabled random_seed rewriter.sort_disjunctions sat.phase sat.random_seed
    sls.random_offset sls.random_seed sls.restart_init sls.walksat_ucb smt.arith.nl
    smt.arith.random_initial_value smt.arith.solver smt.auto_config smt.bv.reflect smt.case_split
    smt.delay_units smt.delay_units_threshold smt.ematching smt.mbqi smt.phase_selection smt.qi.cost
    smt.qi.eager_threshold smt.qi.lazy_threshold smt.qi.max_multi_patterns smt.random_seed smt.relevancy
    smt.restart_factor smt.restart_strategy
    """)

  /// Names that a script isn't allowed to declare or redefine, because anyone who reads the script
  /// relies on their standard meaning.
  static let reserved = words(
    "! _ as exists forall let match par true false not and or xor => = distinct ite + - * / < <= > >= Bool Int Real"
  )

  /// Z3's other names for standard functions.
  static let aliases = [
    "implies": "=>", "iff": "=", "if": "ite", "bv2int": "bv2nat", "ubv_to_int": "bv2nat",
  ]

  /// This set and the next three group the bit-vector functions whose operands all have the same
  /// width, by their number of operands and their result.
  static let unaryOfBits = words("bvnot bvneg")
  static let binaryOfBits = words(
    "bvudiv bvurem bvshl bvlshr bvashr bvnand bvnor bvxnor bvsub bvsdiv bvsrem bvsmod")
  static let associativeOfBits = words("bvand bvor bvxor bvadd bvmul")
  static let comparisonsOfBits = words("bvult bvule bvugt bvuge bvslt bvsle bvsgt bvsge")

  /// Prefixes of the names that belong to theories in which Z3 4.8.12 proves false claims. Scripts
  /// can't use these theories, and the error message suggests `remedy` instead.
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
