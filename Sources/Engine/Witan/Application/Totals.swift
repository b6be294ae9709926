/// The engine's keys among an application's tables: those of a private table without a name.
enum ReservedKey: UInt8 {
  case totals
  /// Followed by a time and a number.
  case alarm
  /// Followed by the number of the last event in the row.
  case events
  /// The revision in effect, unless it is 1.
  case revision
  /// The storage quota and the size of all rows and alarms, while there is a quota.
  case quota, size
  /// The revision whose migration was aborted.
  case aborted
  /// Followed by a time and a number.
  case failedAlarm

  /// A public row that always exists. Without it, the proof that a public row is absent could be a
  /// page of private ones. It contains the names of the public tables, if the application lists its
  /// tables.
  static let marker = [Access.public.rawValue]

  func callAsFunction(_ numbers: UInt64...) -> [UInt8] {
    numbers.reduce(into: [Access.private.rawValue, rawValue]) { $1.append(toKey: &$0) }
  }
}

/// The counters of an application's events and alarms.
struct Totals: Canonical {
  /// The latest event, and the latest one that is no longer kept.
  var latest = EventCursor.start
  var dropped = EventCursor.start
  var alarms: UInt64 = 0
  var nextAlarm: Timestamp?
  var failedAlarms: FailedAlarms?
  /// A digest of signed requests. Proofs show the digest of the private half, and without this a
  /// client could test guesses of a small state against it.
  var salt = Digest.zero

  init() {}

  func encode(to writer: inout ByteWriter) {
    writer.write(latest)
    writer.write(dropped)
    writer.write(alarms)
    writer.write(nextAlarm)
    writer.write(failedAlarms)
    writer.write(salt)
  }

  init(from reader: inout ByteReader) throws(Malformed) {
    latest = try reader.read()
    dropped = try reader.read()
    alarms = try reader.read()
    nextAlarm = try reader.readOptional("next alarm")
    failedAlarms = try reader.readOptional("failed alarms")
    salt = try reader.read()
  }
}

extension StateMap {
  /// The revision of the application that is in effect.
  var revision: Int {
    get { Int(record(ReservedKey.revision()) ?? UInt32(1)) }
    set { if newValue > 1 { put(ReservedKey.revision(), UInt32(clamping: newValue).encoded) } }
  }

  var totals: Totals {
    get { record(ReservedKey.totals()) ?? Totals() }
    set { put(ReservedKey.totals(), newValue.encoded) }
  }
}
