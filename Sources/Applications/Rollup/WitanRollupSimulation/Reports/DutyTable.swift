import Witan
import WitanEvents
import WitanRollupEvents

/// Fulfilled attestation duties by validator and slot, as the cells of a heat map. Neighbouring
/// validators and slots share a cell where there are too many for a chart.
struct DutyTable: Sendable {
  private(set) var rows: [String] = []
  private(set) var columns: [String] = []
  /// The share of duties fulfilled, row by row; nil where none was due.
  private(set) var shares: [Double?] = []
  /// States how many validators and slots share a cell; may be empty.
  private(set) var note = ""

  private static let limit = (rows: 100, columns: 120)

  init(_ epochs: [EpochView]) {
    let slots = epochs.flatMap(\.slots)
    let members = Set(epochs.flatMap(\.members).map(\.validator)).sorted()
    let height = Self.size(members.count, limit: Self.limit.rows)
    let width = Self.size(slots.count, limit: Self.limit.columns)
    rows = Self.ranges(members.map(\.rawValue), height)
    columns = Self.ranges(slots, width)
    let ranks = Dictionary(uniqueKeysWithValues: members.enumerated().map { ($1, $0 / height) })
    var sums = [(done: Int, all: Int)](repeating: (0, 0), count: rows.count * columns.count)
    var index = 0
    for epoch in epochs {
      for slot in 0..<epoch.slots.count {
        for (seat, member) in epoch.members.enumerated() {
          let result = epoch.result(ofSeat: seat, inSlot: slot)
          guard result.contains(.attestationDue), let row = ranks[member.validator] else {
            continue
          }
          let cell = row * columns.count + index / width
          sums[cell].all += 1
          if result.contains(.attested) { sums[cell].done += 1 }
        }
        index += 1
      }
    }
    shares = sums.map { $0.all == 0 ? nil : Double($0.done) / Double($0.all) }
    if height > 1 { note += " Each row is the average of \(height) validators." }
    if width > 1 { note += " Each column is the average of \(width) slots." }
  }

  /// The number of items in a cell.
  private static func size(_ count: Int, limit: Int) -> Int { max(1, (count + limit - 1) / limit) }

  private static func ranges(_ numbers: [UInt32], _ size: Int) -> [String] {
    stride(from: 0, to: numbers.count, by: size).map { first in
      let low = numbers[first]
      let high = numbers[min(first + size, numbers.count) - 1]
      return low == high ? "\(low)" : "\(low)–\(high)"
    }
  }
}
