import Witan

/// Machines that sent messages that no correct machine sends. After a few offences a machine is
/// banned, also if it reconnects.
struct Offenders: Sendable {
  private struct Offender: Sendable {
    let machine: NodeIndex
    var offences: Int
    var last: Micros
  }

  /// The number of machines in memory. The oldest entry is replaced first.
  static let capacity = 256

  /// The number of offences that leads to a ban.
  let limit: Int
  /// The time after its last offence at which a machine is forgiven.
  let duration: Micros
  private var entries: [Offender] = []

  init(limit: Int, duration: Micros) {
    self.limit = limit
    self.duration = duration
  }

  func isBanned(_ machine: NodeIndex, at now: Micros) -> Bool {
    entries.contains {
      $0.machine == machine && $0.offences >= limit && now - $0.last < duration
    }
  }

  mutating func record(_ machine: NodeIndex, at now: Micros) {
    if let index = entries.firstIndex(where: { $0.machine == machine }) {
      entries[index].offences += 1
      entries[index].last = now
    } else {
      if entries.count == Self.capacity { entries.removeFirst() }
      entries.append(Offender(machine: machine, offences: 1, last: now))
    }
  }

  mutating func forgive(at now: Micros) { entries.removeAll { now - $0.last >= duration } }
}
