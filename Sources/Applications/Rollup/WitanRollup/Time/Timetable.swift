import Witan

/// A division of time into slots of equal length and epochs of equally many slots, starting at
/// ``origin``.
///
/// ```
///   epoch 0                           epoch 1
///   ├─ slot 0 ─┼─ slot 1 ─┼─ … ─┼─────┼─ slot 4 ─┼─ …
///                                ▲ the last proposer is the proof coordinator
/// ```
public struct Timetable: Hashable, Sendable {
  public let slotLength: Micros
  public let slotsPerEpoch: UInt64
  public var origin: Micros = 0

  /// Creates a timetable; nil if either value is zero.
  public init?(slotLength: Micros, slotsPerEpoch: UInt64) {
    guard slotLength > 0, slotsPerEpoch > 0 else { return nil }
    self.slotLength = slotLength
    self.slotsPerEpoch = slotsPerEpoch
  }

  public func start(of slot: SlotNumber) -> Micros { origin + slotLength * slot.rawValue }

  public func end(of slot: SlotNumber) -> Micros { start(of: slot.next) }

  public func slot(at time: Micros) -> SlotNumber {
    SlotNumber((time - origin).rawValue / slotLength.rawValue)
  }

  public func epoch(of slot: SlotNumber) -> Epoch { Epoch(slot.rawValue / slotsPerEpoch) }

  public func epoch(at time: Micros) -> Epoch { epoch(of: slot(at: time)) }

  /// The first slot of an epoch, clamped to the last slot number.
  public func firstSlot(of epoch: Epoch) -> SlotNumber {
    let (product, overflow) = epoch.rawValue.multipliedReportingOverflow(by: slotsPerEpoch)
    return SlotNumber(overflow ? .max : product)
  }

  public func lastSlot(of epoch: Epoch) -> SlotNumber {
    firstSlot(of: epoch).advanced(by: slotsPerEpoch - 1)
  }

  /// The index of a slot within its epoch.
  public func position(of slot: SlotNumber) -> Int { Int(slot.rawValue % slotsPerEpoch) }
}
