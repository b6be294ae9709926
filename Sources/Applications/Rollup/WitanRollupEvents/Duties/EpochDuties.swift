import WitanEvents

/// The committee and the slots of an epoch.
struct EpochDuties: Sendable {
  /// More members than any committee has.
  private static let seatLimit = 1 << 12

  let number: UInt64
  let firstSlot: UInt32
  private(set) var members: [NodeID] = []
  private(set) var profiles: [UInt8] = []
  var slots: [SlotDuties] = []

  /// Assigns the next seat; nil if there is none left.
  mutating func appoint(_ validator: NodeID, profile: UInt8) -> Int? {
    guard members.count < Self.seatLimit, slots.isEmpty else { return nil }
    members.append(validator)
    profiles.append(profile)
    return members.count - 1
  }
}
