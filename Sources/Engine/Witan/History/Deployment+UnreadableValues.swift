internal import WitanText

extension Deployment {
  /// The number of stored values that the revision in effect can't decode, for each kind of value that
  /// has any: pending alarms, kept events, and the rows of each table. The keys are phrases for a report.
  func countUnreadableValues() throws -> [String: Int] {
    let tables = Dictionary(currentTables.map { ($0.prefix, $0.valueType) }) { first, _ in first }
    let alarms = [ReservedKey.alarm(), ReservedKey.failedAlarm()]
    var counts: [String: Int] = [:]
    func check(_ value: [UInt8], as type: any Decodable.Type, _ kind: @autoclosure () -> String) {
      if (try? CBOR.decode(type, from: value)) == nil { counts[kind(), default: 0] += 1 }
    }
    var cursor = state.entries()
    while let (key, value) = try cursor.next() {
      let place = RowRange(prefix: key)
      if place.isRow {
        guard let type = tables[place.tablePrefix] else { continue }
        check(value, as: type, "the rows of \(place.table.quoted)")
      } else if alarms.contains(where: key.starts) {
        let alarm = Array(value.dropFirst(PublicKey.byteCount))
        check(alarm, as: currentTypes.alarm, "the pending alarms")
      } else if key.starts(with: ReservedKey.events()) {
        for event in try EventRow(decoding: value).events {
          check(event, as: currentTypes.event, "the kept events")
        }
      }
    }
    return counts
  }
}
