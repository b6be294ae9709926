/// Counts the cost of a request, of a block's alarms, or of a query, and ends a call that exceeds
/// the budget. All replicas count alike.
///
/// A row, a range, an event and an alarm each cost 1, plus 1 for each whole KiB. Encoding or
/// decoding a value costs 1 for each 32 items in it. The price is coarse on purpose: a client can
/// find out where a budget ends, and must not learn from that whether a private row exists, or how
/// large a number in it is.
final class Meter {
  static let unitBytes = 1_024
  /// The number of CBOR items that cost one unit. Few rows have this many fields, and decoding that
  /// many takes a few times as long as reading a row.
  static let unitItems = 32
  /// Memory and storage are counted in steps of this many bytes. Like the prices, the step is
  /// coarse so that a client can't learn the exact size of a private row from hitting a limit.
  static let spaceStep = 256

  /// The space that a row of this size counts as.
  static func space(for bytes: Int) -> Int { (bytes / spaceStep + 1) * spaceStep }

  let budget: Int

  // The following properties change several times for each row, and Swift's run-time exclusivity
  // checks would take longer than the changes themselves. Turning the checks off is safe, because
  // no access lasts beyond one statement.

  /// The error that has ended the present call.
  @exclusivity(unchecked) private var abortError: AbortError?
  @exclusivity(unchecked) private(set) var cost = 0
  /// The memory that the changes take until the next checkpoint.
  @exclusivity(unchecked) private(set) var changedBytes = 0

  /// The application type whose default implementation of an optional function (hook) last ran with
  /// this meter. `ownHooks` uses it to tell defaults from an application's own functions.
  @exclusivity(unchecked) var lastDefault: ObjectIdentifier?

  /// The key of the row that has caused the last abort, if one has.
  private(set) var failedRow: [UInt8]?

  init(budget: Int) { self.budget = budget }

  /// Adds cost without checking the budget. This is for the engine's own work, which is bounded by
  /// other limits.
  func count(rows: Int, bytes: Int = 0) { cost += rows + bytes / Self.unitBytes }

  /// Adds the cost of the application's work. Throws if that exceeds the budget, or if the call was
  /// already aborted.
  func charge(rows: Int = 1, bytes: Int = 0) throws(AbortError) {
    if let abortError { throw abortError }
    count(rows: rows, bytes: bytes)
    if cost > budget { throw abort(.overBudget) }
  }

  /// Charges for encoding or decoding a value. That work depends on the number of its CBOR items
  /// rather than on its size.
  @inline(__always)
  func charge(itemsOf encoded: [UInt8]) throws(AbortError) {
    guard encoded.count >= Self.unitItems else { return }
    let units = CBOR.countItems(in: encoded) / Self.unitItems
    if units > 0 { try charge(rows: units) }
  }

  /// Charges for computation that the application declares. An excessive amount is capped just
  /// above the remaining budget: it still aborts the call, but can neither overflow nor use up the
  /// whole block's budget.
  func spend(_ units: Int) throws(AbortError) {
    try charge(rows: max(0, min(units, min(budget, Int(Int32.max)) + 1 - cost)))
  }

  func chargeWrite(bytes: Int) throws(AbortError) {
    try charge(bytes: bytes)
    changedBytes += Self.space(for: bytes)
  }

  /// Ends the present call, and returns the error to throw. Each further charge throws it again.
  func abort(_ error: AbortError, at row: [UInt8]? = nil) -> AbortError {
    if abortError == nil { failedRow = row }
    let first = abortError ?? error
    abortError = first
    return first
  }

  /// Runs one call of the application. If it was aborted, this throws the reason, even if the
  /// application has caught it.
  @inline(__always)
  func runCall<Value>(_ body: () throws -> Value) throws -> Value {
    do {
      let value = try body()
      if let abortError { throw abortError }
      return value
    } catch { throw abortError.take() ?? error }
  }
}
