/// The keys under which the engine stores its own data in an application's state. They form a
/// private table with an empty name, which no application can declare.
enum ReservedKey: UInt8 {
  case totals
  /// A pending alarm. The key continues with the alarm's time and its number.
  case alarm
  /// A row of successive events. The key continues with the number of the last of them.
  case events
  /// The revision in effect, unless it is 1.
  case revision
  /// The storage quota and the size of all rows and alarms, while there is a quota.
  case quota, size
  /// The number of the last revision whose migration was aborted.
  case aborted
  /// An alarm whose handler has failed. The key continues with the alarm's time and its number.
  case failedAlarm

  /// The key of a public row that always exists. Without it, a state could have no public rows, and
  /// the proof that a public row is absent could then be a page of private rows. The row contains
  /// the names of the public tables, if the application lists its tables.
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
  /// A running hash of the signed requests that have changed private data. Proofs reveal the digest
  /// of the state's private half. Without this value, which outsiders can't predict, a client could
  /// test guesses of a small private state against that digest.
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

  init(from reader: inout ByteReader) throws(FormatError) {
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
