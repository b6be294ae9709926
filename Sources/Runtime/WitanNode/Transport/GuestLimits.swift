import Witan

/// Limits for connections of strangers, by the address from which they come.
///
/// A handshake costs a signature, and a connection some memory and a file descriptor. Until its
/// handshake is over, a member can be recognised only by its address: such addresses have reserved
/// capacity.
struct GuestLimits {
  struct Origin {
    var connections = 0
    var handshakes = Allowance(burst: 256, perSecond: 64)
    var bytes = Allowance(burst: Double(4 << 20), perSecond: Double(64 << 20))
    var questions = Allowance(burst: 512, perSecond: 256)
    var answers = Allowance(burst: Double(8 << 20), perSecond: Double(32 << 20))
  }

  /// The number of handshakes in progress, and of those that a member's address can't lose.
  static let handshakes = 256
  private static let reservedHandshakes = 4
  /// The traffic after which the buffers of clients are measured again.
  static let uncountedBytes = 2 << 20
  /// A frame or TLS record costs as much as this many bytes, however short it is.
  private static let pieceCost = 1_024
  /// An address can exceed its allowance by more only with many connections at once.
  private static let debtLimit: Micros = .seconds(2)
  private static let originLimit = 4_096

  /// The number of clients with a connection.
  let connections: Int

  private(set) var origins: [UInt64: Origin] = [:]
  private(set) var count = 0
  private var allHandshakes = Allowance(burst: 1_024, perSecond: 1_024)
  /// The handshakes in progress, oldest first.
  private var pending: [(connection: UInt64, origin: UInt64)] = []
  /// The addresses of members.
  var reserved: Set<UInt64> = []

  init(connections: Int) { self.connections = connections }

  /// The limit for incomplete and unsent frames of all clients together.
  static func bufferedBytes(forFramesOf bytes: Int) -> Int { max(16 << 20, 8 * bytes) }

  /// Whether this origin may begin another handshake.
  mutating func allowsHandshake(from origin: UInt64, at now: Micros) -> Bool {
    let isMember = reserved.contains(origin)
    if origins[origin] == nil {
      // Checked first, so that the table grows no faster than handshakes are allowed.
      guard isMember || allHandshakes.take(at: now) else { return false }
      if origins.count >= connections + Self.originLimit {
        origins = origins.filter {
          $0.value.connections > 0 || !$0.value.handshakes.isWhole(at: now)
        }
      }
      return origins[origin, default: Origin()].handshakes.take(at: now)
    }
    return origins[origin, default: Origin()].handshakes.take(at: now)
      && (isMember || allHandshakes.take(at: now))
  }

  /// Notes a handshake. If there are too many, returns the one to end: the oldest of the address
  /// that has most.
  mutating func beginHandshake(_ connection: UInt64, from origin: UInt64) -> UInt64? {
    pending.append((connection, origin))
    guard pending.count > Self.handshakes else { return nil }
    var counts: [UInt64: Int] = [:]
    for (_, origin) in pending {
      counts[origin, default: reserved.contains(origin) ? -Self.reservedHandshakes : 0] += 1
    }
    let most = counts.values.max()
    return pending.first { counts[$0.origin] == most }?.connection
  }

  mutating func endHandshake(_ connection: UInt64) {
    pending.removeAll { $0.connection == connection }
  }

  /// Counts what a client sent. Returns the time for which it must not be read, or nil if its
  /// connection must end.
  mutating func charge(bytes: Int, pieces: Int, to origin: UInt64, at now: Micros) -> Micros? {
    guard origins[origin]?.bytes.charge(0, at: now) ?? 0 <= Self.debtLimit else { return nil }
    return origins[origin]?.bytes.charge(bytes + pieces * Self.pieceCost, at: now) ?? 0
  }

  /// Whether this origin may ask another ``NodeQuestion``.
  mutating func allowsQuestion(from origin: UInt64, at now: Micros) -> Bool {
    origins[origin]?.questions.take(at: now) ?? false
  }

  mutating func charge(answer: [UInt8], to origin: UInt64, at now: Micros) {
    _ = origins[origin]?.questions.charge(NodeQuestion.surcharge(for: answer), at: now)
  }

  /// Counts a reply or answer, so that an address pays for the reads that it causes. Returns the
  /// time for which its connection must not be read.
  mutating func charge(sent bytes: Int, to origin: UInt64, at now: Micros) -> Micros {
    bytes > 4_096 ? origins[origin]?.answers.charge(bytes, at: now) ?? 0 : 0
  }

  mutating func add(_ origin: UInt64) {
    count += 1
    origins[origin, default: Origin()].connections += 1
  }

  /// The address that has to give up a connection, if there are too many.
  var crowding: UInt64? {
    guard count > connections else { return nil }
    return origins.max { $0.value.connections < $1.value.connections }?.key
  }

  mutating func remove(_ origin: UInt64) {
    count -= 1
    origins[origin]?.connections -= 1
  }
}
