import WitanText
import Witan

extension Inactivity.Entry {
  /// The validator's public key in hexadecimal, as the slasher contract takes it; without a
  /// recorded key, the validator's number in hexadecimal.
  public var address: String {
    if key.isKnown { return key.description }
    let digits = String(validator.rawValue, radix: 16)
    return "0x" + (digits.utf8.count < 2 ? "0" : "") + digits
  }

  package var json: JSON {
    [
      "address": .string(address),
      "lastBlockProposedAt": .optional(lastBlockProposedAt) { .string($0.date) },
      "lastBlockAttestedAt": .optional(lastBlockAttestedAt) { .string($0.date) },
      "missedAttestationsStreak": .count(missedAttestationsStreak),
      "missedProposalsStreak": .count(missedProposalsStreak),
      "missedProposalsRate": .number(missedProposalsRate),
      "missedAttestationsRate": .number(missedAttestationsRate),
      "joinedAt": .string(joinedAt.date),
      "why": .array(why.map(\.json)),
    ]
  }
}

extension Inactivity.Miss {
  fileprivate var json: JSON {
    var event: [JSON.Member] = [
      .init(key: "event_type", value: .string(kind.name)),
      .init(key: "timestamp_ms", value: .number(Double(time.rawValue) / 1e3)),
    ]
    for (key, validator) in [("actor", actor), ("subject", subject)] where validator != .noNode {
      event.append(.init(key: key, value: .count(validator.rawValue)))
    }
    return [
      "slot": .count(slot), "missed": isProposal ? "proposal" : "attestation",
      "event": .object(event),
    ]
  }
}

extension Inactivity {
  /// The result of `node_getSlashable`.
  public var json: JSON {
    [
      "synchedTo": [
        "l1Block": .optional(synchedTo.l1Block) { .count($0) },
        "l2Block": .count(synchedTo.l2Block),
        "l2BlockHash": synchedTo.l2BlockHash.isKnown
          ? .string(synchedTo.l2BlockHash.description) : nil,
      ],
      "validators": .array(validators.map(\.json)),
    ]
  }
}

extension Micros {
  /// The time as a date after 1970: `1970-01-01T00:02:24Z`.
  package var date: String {
    let seconds = rawValue / 1_000_000
    // Years start in March, so that a leap day is the last day of its year. 719,468 days lie
    // between 0000-03-01 and 1970-01-01.
    let days = seconds / 86_400 + 719_468
    let (era, dayOfEra) = days.quotientAndRemainder(dividingBy: 146_097)
    let yearOfEra =
      (dayOfEra - dayOfEra / 1_460 + dayOfEra / 36_524 - dayOfEra / 146_096) / 365
    let dayOfYear = dayOfEra - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100)
    let month = (5 * dayOfYear + 2) / 153
    let day = dayOfYear - (153 * month + 2) / 5 + 1
    let year = yearOfEra + era * 400 + (month >= 10 ? 1 : 0)
    func padded(_ number: UInt64, _ width: Int) -> String {
      let digits = String(number)
      return String(repeating: "0", count: max(0, width - digits.utf8.count)) + digits
    }
    let date = [padded(year, 4), padded(month >= 10 ? month - 9 : month + 3, 2), padded(day, 2)]
    let time = [seconds / 3_600 % 24, seconds / 60 % 60, seconds % 60].map { padded($0, 2) }
    return date.joined(separator: "-") + "T" + time.joined(separator: ":") + "Z"
  }
}
