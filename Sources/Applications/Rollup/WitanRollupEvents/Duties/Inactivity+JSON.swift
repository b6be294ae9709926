import Witan
import WitanEvents
import WitanText

extension Inactivity.Entry {
  /// The validator's public key in hexadecimal, as the slasher contract takes it; without a
  /// recorded key, the validator's number in hexadecimal.
  public var address: String {
    if key.isKnown { return key.description }
    let digits = String(validator.rawValue, radix: 16)
    return "0x" + (digits.utf8.count < 2 ? "0" : "") + digits
  }

  public var json: JSON {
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
      .init(key: "event_type", value: .string(cause.kind.name)),
      .init(key: "timestamp_ms", value: .millis(cause.time)),
    ]
    for (key, validator) in [("actor", cause.actor), ("subject", cause.subject)]
    where validator != .noNode {
      event.append(.init(key: key, value: .count(validator.rawValue)))
    }
    return [
      "slot": .count(slot), "missed": .string(duty.rawValue),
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
