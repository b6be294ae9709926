import Witan
import WitanDraw

extension FuzzTarget {
  static let history = FuzzTarget(
    "History", "A network's history and backups, altered, or forged with retired keys.",
    drawing: HistoryCase.self)
}

/// Copies of one history, each with its own forgeries. A forger can compute the checksums of a file,
/// so the records reach the reader as if they were intact.
struct HistoryCase: DrawnCase {
  private enum Edit {
    case flip(byte: Int, mask: UInt8)
    case drop
    case swap(with: Int)
    case repeatAt(Int)
    case takeFromOtherNetwork
    case replace(HistoryRecord)
  }

  private struct Copy {
    /// The number of blocks in each file.
    let fileLength: UInt64
    let edits: [(record: Int, Edit)]
  }

  private let copies: [Copy]
  private let forgery: HistoryForgery

  init(drawing draw: inout Draw) {
    let places = 0...max(0, (HistoryRecording.own?.records.count ?? 0) - 1)
    copies = (0..<draw.integer(in: 1...3)).map { _ in
      Copy(
        fileLength: draw.integer(in: 1...20),
        edits: draw.steps(about: 1, atMost: 6) {
          ($0.integer(in: places), Self.edit(among: places, &$0))
        })
    }
    forgery = HistoryForgery(drawing: &draw)
  }

  private static func edit(among places: ClosedRange<Int>, _ draw: inout Draw) -> Edit {
    switch draw.choice(upTo: 7) {
    case 0...2: .flip(byte: draw.integer(in: 0...4_095), mask: draw.integer(in: 1...255))
    case 3: .drop
    case 4: .swap(with: draw.integer(in: places))
    case 5: .repeatAt(draw.integer(in: places))
    case 6: .takeFromOtherNetwork
    default: .replace(.gap(upTo: SequenceNumber(draw.pick([1, 5, 13, .max]) ?? 1)))
    }
  }

  var description: String { (copies.map { "\($0)" } + ["\(forgery)"]).joined(separator: "\n") }

  func check(_ trace: inout StateTrace) throws(FindingError) {
    try checkCopies(&trace)
    trace.record(UInt64(try forgery.check().lastBlock.rawValue))
  }

  func checkCopies(_ trace: inout StateTrace) throws(FindingError) {
    guard let own = HistoryRecording.own, let foreign = HistoryRecording.foreign,
      own.blocks.count >= 14
    else {
      throw FindingError("recording", "the simulated network has no history")
    }
    let files = copies.indices.flatMap { self.files(of: $0, own, foreign) }
    let reading = try HistoryRecording.Reading(own.run.historyVerifier(of: files))
    let blocks = reading.blocks
    let report = reading.report

    try expect(own.blocks.starts(with: blocks), "forgery", "an entry is false: \(report)")
    try expect(report.fork == nil, "fork", "a fork is reported without a quorum's signatures")
    let isWhole = blocks.count == own.blocks.count
    if copies.contains(where: \.edits.isEmpty) {
      try expect(isWhole, "hidden", "a forged copy hides the true one: \(report.problems)")
    }
    if copies.allSatisfy(\.edits.isEmpty) {
      try expect(report.verdict == .verified, "false alarm", "\(report.problems)")
    }
    try expect(
      isWhole || report.verdict != .verified, "silent",
      "blocks are missing, but no problem is named")
    // With more edits, one could undo another.
    for (index, copy) in copies.enumerated() where copy.edits.count == 1 && isWhole {
      guard case (let record, .flip) = copy.edits[0], own.records[record].decision != nil else {
        continue
      }
      let isNamed = report.problems.contains { $0.file?.hasPrefix("\(index)/") == true }
      try expect(isNamed, "unnamed", "an altered block of copy \(index) isn't named")
    }
    trace.record(UInt64(blocks.count) << 8 + UInt64(report.problems.count))
  }

  private func files(of index: Int, _ own: HistoryRecording, _ foreign: HistoryRecording)
    -> [HistoryFile]
  {
    let copy = copies[index]
    // Each place holds any number of records, so that an edit doesn't move the others.
    var places = own.records.map { [$0.encoded] }
    for (place, edit) in copy.edits {
      switch edit {
      case .flip(let byte, let mask):
        guard let count = places[place].first?.count else { continue }
        places[place][0][byte % count] ^= mask
      case .drop: places[place] = []
      case .swap(let other): places.swapAt(place, other)
      case .repeatAt(let other): places[other] += places[place]
      case .takeFromOtherNetwork:
        places[place] = [foreign.records[place % foreign.records.count].encoded]
      case .replace(let record): places[place] = [record.encoded]
      }
    }
    var block: UInt64 = 1
    var contents: [UInt64: [[UInt8]]] = [:]
    for (record, written) in zip(own.records, places) {
      block = record.decision?.sequence.rawValue ?? block
      contents[(block - 1) / copy.fileLength, default: []] += written
    }
    return contents.sorted { $0.key < $1.key }.map { number, records in
      let before = number * copy.fileLength
      return HistoryFile(
        "\(index)/\(number)", from: SequenceNumber(before + 1),
        to: SequenceNumber(min(block, before + copy.fileLength))
      ) { (records, true) }
    }
  }
}
