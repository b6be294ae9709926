import CWitanZ3

/// A solver's statistics. Only the resource counter is reproducible.
enum SolverStatistics {
  /// Z3's resource counter since the context was created.
  static func resources(of solver: Z3_solver, in context: SolverContext) -> UInt64 {
    let raw = Z3_solver_get_statistics(context.raw, solver)
    Z3_stats_inc_ref(context.raw, raw)
    defer { Z3_stats_dec_ref(context.raw, raw) }
    for index in 0..<Z3_stats_size(context.raw, raw) where Z3_stats_is_uint(context.raw, raw, index)
    {
      if let name = Z3_stats_get_key(context.raw, raw, index), isCounter(name) {
        return UInt64(Z3_stats_get_uint_value(context.raw, raw, index))
      }
    }
    return 0
  }

  /// Compares a C string with the counter's name without allocating.
  private static func isCounter(_ name: UnsafePointer<CChar>) -> Bool {
    let counter: StaticString = "rlimit count"
    return counter.withUTF8Buffer { bytes in
      bytes.indices.allSatisfy { name[$0] == CChar(bitPattern: bytes[$0]) }
        && name[bytes.count] == 0
    }
  }
}
