import CWitanZ3

/// An isolated Z3 context.
///
/// A ``Solver`` or ``Model`` retains its context, so they can be released in any order. None of
/// them is `Sendable`; a context must be used by one thread at a time.
///
/// After a parser error, a context reports the same error for all later texts. Create a new one.
///
/// The resource counter and the state of heuristics belong to the context, so reproducible results
/// need a new one.
public final class SolverContext {
  let raw: Z3_context

  /// Creates a context with fixed settings, independent of files and environment variables.
  public init() throws(SolverError) {
    Self.silence
    let configuration = Z3_mk_config()
    defer { Z3_del_config(configuration) }
    // Turn off Z3's generation of proof objects explicitly, because it would change how the solver
    // behaves.
    Z3_set_param_value(configuration, "proof", "false")
    Z3_set_param_value(configuration, "auto_config", "true")
    guard let raw = Z3_mk_context_rc(configuration) else { throw .outOfMemory }
    self.raw = raw
    // Install an error handler that does nothing, because a C callback can't throw. Instead,
    // callers use `check()` to read the error code after a call to Z3.
    Z3_set_error_handler(raw) { _, _ in }
  }

  deinit { Z3_del_context(raw) }

  /// The full version string of the Z3 library in this process.
  public static var version: String { Z3_get_full_version().map { String(cString: $0) } ?? "" }

  /// Limits the total memory of all contexts in this process. The limit can't be removed, so use it
  /// only in worker processes.
  public static func limitMemory(megabytes: UInt32) {
    Z3_global_param_set("memory_max_size", "\(megabytes)")
  }

  /// Turns off Z3's warnings, which it would print to standard error, when the first context is
  /// created. Z3 can turn them off only for the whole process.
  private static let silence: Void = Z3_toggle_warning_messages(false)

  /// Throws the error of the last call, if any.
  func check() throws(SolverError) {
    let code = Z3_get_error_code(raw)
    guard code != Z3_OK else { return }
    if code == Z3_MEMOUT_FAIL { throw .outOfMemory }
    let message =
      Z3_get_error_msg(raw, code).map { String(cString: $0) } ?? "error \(code.rawValue)"
    if code == Z3_PARSER_ERROR { throw Self.illFormed(message) }
    throw .failed(String(message.prefix(200)))
  }

  /// Parses messages such as `(error "line 3 column 9: unknown constant y")`.
  private static func illFormed(_ message: String) -> SolverError {
    var text = message.prefix { $0 != "\n" }.prefix(300)
    if text.hasPrefix("(error \"") { text = text.dropFirst(8) }
    if text.hasSuffix("\")") { text = text.dropLast(2) }
    guard text.hasPrefix("line "), let colon = text.firstIndex(of: ":") else {
      return .illFormed(String(text), line: nil)
    }
    let words = text[..<colon].split(separator: " ")
    let rest = text[text.index(after: colon)...].drop { $0 == " " }
    return .illFormed(String(rest), line: words.count > 1 ? Int(words[1]) : nil)
  }

  /// Parses SMT-LIB text that this module generated, and passes each assertion to `body`. Set
  /// `isSearched` if Z3 will search for a solution instead of only evaluating the assertions.
  /// Constant arrays that Z3's search handles wrongly are then rejected.
  func forEachAssertion(
    of text: String, isSearched: Bool = false, _ body: (Z3_ast) throws(SolverError) -> Void
  ) throws(SolverError) {
    let vector = Z3_parse_smtlib2_string(raw, text, 0, nil, nil, 0, nil, nil)
    try check()
    Z3_ast_vector_inc_ref(raw, vector)
    defer { Z3_ast_vector_dec_ref(raw, vector) }
    var bounds = SortBounds(in: self, isSearched: isSearched)
    for index in 0..<Z3_ast_vector_size(raw, vector) {
      guard let assertion = Z3_ast_vector_get(raw, vector, index) else { continue }
      try bounds.check(assertion)
      try body(assertion)
    }
  }

  /// The name of a function or constant, without SMT-LIB quoting.
  func name(of declaration: Z3_func_decl) -> String {
    Z3_get_symbol_string(raw, Z3_get_decl_name(raw, declaration)).map { String(cString: $0) } ?? ""
  }

  func symbol(_ name: String) -> Z3_symbol? { Z3_mk_string_symbol(raw, name) }
}
