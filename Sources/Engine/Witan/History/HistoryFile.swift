/// A file of history from a node that isn't trusted. Even its range is only what its name says.
package struct HistoryFile: Sendable {
  /// The records as far as they can be read, and whether that is to the end.
  package typealias Content = (records: [[UInt8]], isWhole: Bool)

  let path: String
  let first: SequenceNumber
  /// Nil if the node may still be writing the file.
  let last: SequenceNumber?
  let read: @Sendable () throws -> Content

  package init(
    _ path: String, from first: SequenceNumber, to last: SequenceNumber?,
    read: @escaping @Sendable () throws -> Content
  ) {
    self.path = path
    self.first = first
    self.last = last
    self.read = read
  }

  static func folder(of path: String) -> String {
    String(path[..<(path.lastIndex(of: "/") ?? path.endIndex)])
  }

  /// The memory that is charged for a record of this size, because even an empty one takes some.
  package static func footprint(ofRecord bytes: Int) -> Int { bytes + 128 }

  /// Decodes the blocks that are in order and the certificates, and reports what else is wrong with
  /// the file. Signatures aren't checked.
  func records(in content: Content, of network: Digest, report: (HistoryReport.Problem) -> Void)
    -> [HistoryRecord]
  {
    var expected = first
    func complain(_ text: String) { report(.init(file: path, block: expected, text: text)) }
    if let header = content.records.first,
      case .header(let other, _)? = try? HistoryRecord(decoding: header),
      other != network
    {
      complain("belongs to the network \(other.short)")
      return []
    }
    var records: [HistoryRecord] = []
    var hasLostRecord = false
    var hasStrayBlock = false
    for bytes in content.records {
      guard let record = try? HistoryRecord(decoding: bytes) else {
        complain("or the record before it was altered")
        hasLostRecord = true
        continue
      }
      switch record {
      case .header: continue
      case .block(let decision):
        guard decision.sequence >= expected, decision.sequence <= last ?? decision.sequence else {
          guard !exchange(&hasStrayBlock, with: true) else { continue }
          report(
            .init(
              file: path, block: decision.sequence,
              text: "is out of order, or outside the range in the file's name"))
          continue
        }
        if decision.sequence > expected, !hasLostRecord { complain("is missing or out of order") }
        hasLostRecord = false
        expected = decision.sequence.next
      case .gap(let end):
        expected = max(expected, end.next)
        continue
      case .checkpoint, .epoch: break
      }
      records.append(record)
    }
    if !content.isWhole {
      complain("and the rest of the file are damaged")
    } else if let last, expected <= last, !hasLostRecord {
      complain("is missing")
    }
    return records
  }
}
