import CWitanZ3

/// Refuses the kinds of constant array about which Z3 proves false claims. A constant array,
/// written `((as const …) v)`, has the same value at every index.
struct SortBounds {
  private let context: SolverContext
  /// Whether Z3 will search for a solution to the assertions. If it only evaluates them, its defect
  /// doesn't matter, and nothing is checked.
  private let isSearched: Bool
  /// Z3's IDs of the terms that were already checked, so that a shared subterm is visited only
  /// once.
  private var seen: Set<UInt32> = []
  /// Z3's IDs of the array sorts for which a constant array was already checked.
  private var constants: Set<UInt32> = []

  init(in context: SolverContext, isSearched: Bool) {
    self.context = context
    self.isSearched = isSearched
  }

  /// Throws if the assertion contains a constant array whose index sort Z3 handles wrongly.
  mutating func check(_ assertion: Z3_ast) throws(SolverError) {
    var open = isSearched ? [assertion] : []
    while let term = open.popLast() {
      guard seen.insert(Z3_get_ast_id(context.raw, term)).inserted else { continue }
      try checkPlaces(of: term)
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
      // Check the quantifier's patterns as well as its body, because Z3 treats constants in a
      // pattern as if they occurred in an assertion.
      let patterns = (0..<Z3_get_quantifier_num_patterns(context.raw, term)).compactMap {
        Z3_pattern_to_ast(context.raw, Z3_get_quantifier_pattern_ast(context.raw, term, $0))
      }
      return patterns + [Z3_get_quantifier_body(context.raw, term)].compactMap { $0 }
    default: return []
    }
  }

  private func name(of sort: Z3_sort?) -> String {
    Z3_sort_to_string(context.raw, sort).map { String(cString: $0) } ?? "unknown"
  }

  /// Rejects a constant array whose index sort is finite, but of a size that Z3 4.8.12 doesn't
  /// know. Z3 assumes that such a sort is infinite, and wrongly proves that stores can't overwrite
  /// all of the array's elements.
  private mutating func checkPlaces(of term: Z3_ast) throws(SolverError) {
    guard Z3_get_ast_kind(context.raw, term) == Z3_APP_AST,
      let function = Z3_get_app_decl(context.raw, Z3_to_app(context.raw, term)),
      Z3_get_decl_kind(context.raw, function) == Z3_OP_CONST_ARRAY
    else { return }
    let sort = Z3_get_sort(context.raw, term)
    guard constants.insert(Z3_get_sort_id(context.raw, sort)).inserted else { return }
    let key = Z3_get_array_sort_domain(context.raw, sort)
    guard isCounted(key) else {
      throw .illFormed(
        "Z3 isn't reliable for a constant \(name(of: sort)); declare it and assert its contents",
        line: nil)
    }
  }

  /// Whether Z3 handles constant arrays with this index sort correctly: it knows the sort's size,
  /// or the sort is too large for that to matter. Z3 knows sizes only below 2^14. It assumes that
  /// declared sorts, and sorts built from them, are infinite.
  private func isCounted(_ sort: Z3_sort?) -> Bool {
    switch Z3_get_sort_kind(context.raw, sort) {
    case Z3_BOOL_SORT, Z3_INT_SORT, Z3_REAL_SORT: return true
    case Z3_BV_SORT:
      // Z3 knows the size of bit-vector sorts under 14 bits. From 32 bits on, it does no harm that
      // Z3 assumes an infinite size, because no budget allows the 2^32 steps to visit every index.
      let width = Z3_get_bv_sort_size(context.raw, sort)
      return width < 14 || width >= 32
    case Z3_DATATYPE_SORT:
      // Accept a datatype only if it is a small enumeration: none of its constructors has fields.
      let count = Z3_get_datatype_sort_num_constructors(context.raw, sort)
      return count < 1 << 14
        && (0..<count).allSatisfy {
          Z3_get_domain_size(context.raw, Z3_get_datatype_sort_constructor(context.raw, sort, $0))
            == 0
        }
    default: return false
    }
  }
}
