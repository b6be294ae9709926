import CZ3

/// Checks the sorts of parsed assertions, after Z3 has inferred sorts and expanded definitions.
///
/// Bit vectors can be concatenated to arbitrary widths. Z3 computes widths modulo 2^32, and proves
/// false claims about a word whose width wraps to zero. The check also catches strings and floats
/// under names that ``Vocabulary`` doesn't know.
struct SortBounds {
  private let context: SolverContext
  /// Whether the terms are used in a search, which has more defects in Z3 than evaluation.
  private let isSearched: Bool
  /// IDs of checked terms.
  private var seen: Set<UInt32> = []
  /// IDs of checked datatypes.
  private var types: Set<UInt32> = []
  /// IDs of checked sorts of constant arrays.
  private var constants: Set<UInt32> = []

  init(in context: SolverContext, isSearched: Bool) {
    self.context = context
    self.isSearched = isSearched
  }

  /// Throws if a term of the assertion has a sort that isn't accepted.
  mutating func check(_ assertion: Z3_ast) throws(SolverFault) {
    var open = [assertion]
    while let term = open.popLast() {
      guard seen.insert(Z3_get_ast_id(context.raw, term)).inserted else { continue }
      try checkSort(of: term)
      if isSearched { try checkPlaces(of: term) }
      open += parts(of: term)
    }
  }

  private func parts(of term: Z3_ast) -> [Z3_ast] {
    switch Z3_get_ast_kind(context.raw, term) {
    case Z3_APP_AST:
      let term = Z3_to_app(context.raw, term)
      return (0..<Z3_get_app_num_args(context.raw, term)).compactMap {
        Z3_get_app_arg(context.raw, term, $0)
      }
    case Z3_QUANTIFIER_AST:
      // Z3 treats constants in patterns as if they were asserted.
      let patterns = (0..<Z3_get_quantifier_num_patterns(context.raw, term)).compactMap {
        Z3_pattern_to_ast(context.raw, Z3_get_quantifier_pattern_ast(context.raw, term, $0))
      }
      return patterns + [Z3_get_quantifier_body(context.raw, term)].compactMap { $0 }
    default: return []
    }
  }

  private mutating func checkSort(of term: Z3_ast) throws(SolverFault) {
    let sort = Z3_get_sort(context.raw, term)
    switch Z3_get_sort_kind(context.raw, sort) {
    case Z3_BOOL_SORT, Z3_INT_SORT, Z3_REAL_SORT, Z3_ARRAY_SORT, Z3_UNINTERPRETED_SORT: return
    case Z3_DATATYPE_SORT:
      guard types.insert(Z3_get_sort_id(context.raw, sort)).inserted, hasArraysOfItself(sort) else {
        return
      }
      throw .illFormed(
        "a datatype can't contain arrays of itself; use a list", line: nil)
    case Z3_BV_SORT:
      let width = Z3_get_bv_sort_size(context.raw, sort)
      guard width > ScriptBounds.width else { return }
      throw .illFormed(
        "bit vectors of \(width) bits are too long; at most \(ScriptBounds.width)", line: nil)
    default: throw .illFormed("the sort \(name(of: sort)) isn't supported", line: nil)
    }
  }

  private func name(of sort: Z3_sort?) -> String {
    Z3_sort_to_string(context.raw, sort).map { String(cString: $0) } ?? "unknown"
  }

  /// Rejects constant arrays over finite index sorts whose size Z3 4.8.12 doesn't know. It takes
  /// them for infinite, and proves that not all elements can be overwritten.
  private mutating func checkPlaces(of term: Z3_ast) throws(SolverFault) {
    guard Z3_get_ast_kind(context.raw, term) == Z3_APP_AST,
      let function = Z3_get_app_decl(context.raw, Z3_to_app(context.raw, term)),
      Z3_get_decl_kind(context.raw, function) == Z3_OP_CONST_ARRAY
    else { return }
    let sort = Z3_get_sort(context.raw, term)
    guard constants.insert(Z3_get_sort_id(context.raw, sort)).inserted else { return }
    let key = Z3_get_array_sort_domain(context.raw, sort)
    let value = Z3_get_array_sort_range(context.raw, sort)
    // For an array with several indices, the first index alone yields another sort.
    guard isCounted(key), Z3_mk_array_sort(context.raw, key, value) == sort else {
      throw .illFormed(
        "Z3 isn't reliable for a constant \(name(of: sort)); declare it and assert its contents",
        line: nil)
    }
  }

  /// Whether Z3 knows the size of an index sort, or the sort is too large to matter. Z3 counts up
  /// to 2^14 and takes declared sorts, and sorts built from them, for infinite.
  private func isCounted(_ sort: Z3_sort?) -> Bool {
    switch Z3_get_sort_kind(context.raw, sort) {
    case Z3_BOOL_SORT, Z3_INT_SORT, Z3_REAL_SORT: return true
    case Z3_BV_SORT:
      // No budget allows 2^32 steps.
      let width = Z3_get_bv_sort_size(context.raw, sort)
      return width < 14 || width >= 32
    case Z3_DATATYPE_SORT:
      // An enumeration.
      return Z3_get_datatype_sort_num_constructors(context.raw, sort) < 1 << 14
        && parts(of: sort).isEmpty
    default: return false
    }
  }

  /// Whether values of a datatype can contain arrays of the same type. Z3 4.8.12 reports false
  /// cycles for these, and with them false contradictions.
  private func hasArraysOfItself(_ type: Z3_sort?) -> Bool {
    var open = [(sort: type, isInArray: false)]
    var seen: Set<[UInt32]> = []
    while let (sort, isInArray) = open.popLast() {
      if isInArray, sort == type { return true }
      let key = [Z3_get_sort_id(context.raw, sort), isInArray ? 1 : 0]
      guard seen.insert(key).inserted else { continue }
      // Parametric datatypes can generate ever larger sorts.
      guard seen.count < 1_000 else { return true }
      switch Z3_get_sort_kind(context.raw, sort) {
      case Z3_ARRAY_SORT: open.append((Z3_get_array_sort_range(context.raw, sort), true))
      case Z3_DATATYPE_SORT: open += parts(of: sort).map { ($0, isInArray) }
      default: break
      }
    }
    return false
  }

  /// The field sorts of a datatype.
  private func parts(of type: Z3_sort?) -> [Z3_sort?] {
    (0..<Z3_get_datatype_sort_num_constructors(context.raw, type)).flatMap { key in
      let maker = Z3_get_datatype_sort_constructor(context.raw, type, key)
      return (0..<Z3_get_domain_size(context.raw, maker)).map {
        Z3_get_domain(context.raw, maker, $0)
      }
    }
  }
}
