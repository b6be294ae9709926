import Witan
import WitanDraw

/// A command, alarm or query of the `MixedStore`: a few steps that run as one transaction.
struct Script: Hashable, Sendable {
  enum Kind: UInt8, CaseIterable {
    /// Returns an item.
    case read
    /// Returns the first items from a key on, or the last ones below it.
    case scan, scanBack
    /// Returns the items with a first or last byte. Only the second revision has the second index.
    case findFirst, findLast
    /// Reads an item many times, and ignores errors.
    case waste
    case fail
    case write, delete
    /// Deletes the first items from a key on.
    case clear
    /// Writes a private row of the sender.
    case note
    /// Emits an event that only the sender receives.
    case emit
    /// Leaves the remaining steps to an alarm.
    case later

    var isRead: Bool { rawValue <= Self.fail.rawValue }
  }

  struct Step: Hashable {
    let kind: Kind
    let key: UInt8
    /// A limit, a delay or a value.
    let number: UInt8

    /// Some values have no entry in the indexes, and some cost more than others.
    var value: [UInt8] {
      number == 0 ? [] : [number % 3] + repeatElement(number, count: number == 7 ? 1_100 : 1)
    }

    var delay: Duration { .milliseconds(Int(number) * 50) }
  }

  static let keys: ClosedRange<UInt8> = 0...7
  private static let prefix = Array("#script".utf8)

  var steps: [Step]

  var bytes: [UInt8] { steps.flatMap { [$0.kind.rawValue, $0.key, $0.number] } }

  /// Commands with different numbers differ.
  func command(_ number: UInt64) -> KeyValueStore.Command {
    .swap(key: Self.prefix + number.encoded, value: bytes)
  }
}

extension Script {
  init(_ bytes: [UInt8]) {
    steps = stride(from: 2, to: bytes.count, by: 3).map {
      Step(kind: Kind(rawValue: bytes[$0 - 2]) ?? .fail, key: bytes[$0 - 1], number: bytes[$0])
    }
  }

  init?(_ command: KeyValueStore.Command) {
    guard case .swap(let key, let bytes?) = command, key.starts(with: Self.prefix) else {
      return nil
    }
    self.init(bytes)
  }

  init(drawing draw: inout Draw, isRead: Bool = false) {
    let kinds = isRead ? Kind.allCases.filter(\.isRead) : Kind.allCases + [.write, .write, .write]
    steps = (0..<draw.integer(in: 1...5)).map { _ in
      Step(
        kind: draw.pick(kinds) ?? .read, key: draw.integer(in: Self.keys),
        number: draw.integer(in: 0...7))
    }
  }
}
