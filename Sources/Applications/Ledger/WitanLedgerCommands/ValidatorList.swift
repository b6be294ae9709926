import WitanLedger
import WitanProgram
import WitanText

/// The validators of a ledger, as a table and as JSON. Amounts in JSON are in the smallest unit.
struct ValidatorList {
  let records: [[Fact]]

  var table: TextTable { TextTable(records: records) }

  /// `floor` is the accuracy in per mille under which a validator is marked.
  init(_ validators: [Validator], floor: UInt64 = 0) {
    records = validators.map { Self.facts($0, floor) }
  }

  private static func facts(_ validator: Validator, _ floor: UInt64) -> [Fact] {
    let accuracy = validator.accuracy
    let isLow = accuracy.permille < floor
    func percent(_ permille: UInt64) -> String {
      "\(Human.decimal(Double(permille) / 10, places: 1)) %"
    }
    let leaving = validator.leaving.map { part -> JSON in
      [
        "amount": .unsigned(part.amount.units),
        "due": .optional(part.due) { .unsigned($0.rawValue) },
      ]
    }
    let slashed = validator.slashed
    return [
      Fact("validator", .count(validator.id.rawValue)),
      .text("validator", "\(validator.id)", .strong),
      Fact("key", .string(validator.key.hex)),
      Fact("owner", .string(validator.owner.hex)),
      Fact("stake", .unsigned(validator.stake.units), "stake", "\(validator.stake)"),
      Fact(
        "leaving", .array(leaving), "leaving",
        validator.leaving.map { "\($0.amount)" }.joined(separator: " + ")),
      Fact("earned", .unsigned(validator.earned.units), "earned", "\(validator.earned)"),
      Fact("slashed", .unsigned(slashed.units), "slashed", slashed == 0 ? "" : "\(slashed)", .bad),
      Fact("verdicts", .count(accuracy.count)),
      Fact(
        "accuracy", .number(Double(accuracy.permille) / 1_000), "accuracy",
        accuracy.count == 0 ? "" : percent(UInt64(accuracy.permille)), isLow ? .bad : nil),
      Fact("suspended", .bool(validator.isSuspended)),
      .text("", validator.isSuspended ? "suspended" : isLow ? "below \(percent(floor))" : "", .bad),
    ]
  }
}
