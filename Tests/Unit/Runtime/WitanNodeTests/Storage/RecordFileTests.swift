import Foundation
import Testing
import Witan
import WitanDraw
import WitanTestSupport
import WitanText

@testable import WitanClient
@testable import WitanNode
@testable import WitanSystem

struct RecordFileTests {
  private static let sector = 512

  /// A new file with two batches, its bytes, and where the last batch begins.
  private struct Sample {
    let path: String
    let first: [[UInt8]]
    let last: [[UInt8]]
    var bytes: [UInt8] = []
    var lastBatch = 0
    var size = 0

    init(_ draw: inout Draw) throws {
      var template = Array("/tmp/witan-XXXXXX\0".utf8.map { CChar(bitPattern: $0) })
      close(mkstemp(&template))
      path = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
      func records(_ draw: inout Draw) -> [[UInt8]] {
        (0..<draw.integer(in: 0...6)).map { _ in
          (0..<draw.integer(in: 0...1_500)).map { _ in UInt8(draw.integer(in: 0...255)) }
        }
      }
      (first, last) = (records(&draw), records(&draw) + [[1, 2, 3]])
      let file = try RecordFile(File(path, O_RDWR), with: first)
      lastBatch = file.size
      try file.append(last)
      size = file.size
      bytes = try File(path, O_RDONLY).contents()
    }

    /// The records that are read after the file was changed.
    func read(_ bytes: [UInt8]) throws -> [[UInt8]] {
      try File(path, O_RDWR | O_TRUNC).write(bytes, at: 0)
      var records: [[UInt8]] = []
      _ = try RecordFile(reading: File(path, O_RDWR)) { batch, _ in records += batch }
      return records
    }
  }

  @Test("A new file with many blocks is written in several batches")
  func largeStart() throws {
    var draw = Draw(seed: 1)
    let path = try Sample(&draw).path
    defer { unlink(path) }
    let records = (UInt8(1)...4).map { Array(repeating: $0, count: 3 << 20) }
    let written = try RecordFile(File(path, O_RDWR | O_TRUNC), with: records)
    var batches: [[Digest]] = []
    let read = try RecordFile(reading: File(path, O_RDWR)) { batch, _ in
      batches.append(batch.map { SHA256.hash($0) })
    }
    #expect(batches.count == 2 && read.chain == written.chain)
    #expect(Array(batches.joined()) == records.map { SHA256.hash($0) })
  }

  @Test("Records are read as they were appended, before and after a restart")
  func appended() throws {
    var draw = Draw(seed: 1)
    for round in 0..<20 {
      // A large batch is written in parts.
      let more = (UInt8(1)...3).map { Array(repeating: $0, count: round == 0 ? 600_000 : 1) }
      let sample = try Sample(&draw)
      defer { unlink(sample.path) }
      #expect(try sample.read(sample.bytes) == sample.first + sample.last)
      let file = try RecordFile(reading: File(sample.path, O_RDWR)) { _, _ in }
      try file.append(more)
      try file.append([[9]])
      let bytes = try File(sample.path, O_RDONLY).contents()
      #expect(try sample.read(bytes) == sample.first + sample.last + more + [[9]])
    }
  }

  // Red if a missing sector counts as damage.
  @Test("A power failure during a write loses only that write")
  func interrupted() throws {
    var draw = Draw(seed: 2)
    for _ in (0..<40).sweep(every: 3) {
      let sample = try Sample(&draw)
      defer { unlink(sample.path) }
      var bytes = sample.bytes
      let end = try #require(bytes.lastIndex { $0 != 0 }) / Self.sector + 1
      let sectors = Array(sample.lastBatch / Self.sector..<end)
      // Sectors reach the disk in any order.
      for _ in 0..<draw.integer(in: 1...sectors.count) {
        let start = sectors[draw.integer(in: 0...sectors.count - 1)] * Self.sector
        for index in start..<start + Self.sector { bytes[index] = 0 }
      }
      #expect(try sample.read(bytes) == sample.first)
      // The rest of the write must not look like damage later.
      try RecordFile(reading: File(sample.path, O_RDWR)) { _, _ in }.append([[7]])
      #expect(try sample.read(File(sample.path, O_RDONLY).contents()) == sample.first + [[7]])
    }
  }

  // Red if damage passes for an interrupted write: the replica would forget votes.
  @Test("A flipped bit or a lost write is noticed")
  func damaged() throws {
    var draw = Draw(seed: 3)
    for _ in (0..<100).sweep(every: 5) {
      let sample = try Sample(&draw)
      defer { unlink(sample.path) }
      let end = try #require(sample.bytes[..<sample.size].lastIndex { $0 != 0 })
      var bytes = sample.bytes
      // A header has a copy, and the unused end has no content.
      for index in [draw.integer(in: 0...2 * Self.sector - 1), bytes.count - 1] {
        bytes[index] ^= 1
      }
      _ = try sample.read(bytes)
      bytes[draw.integer(in: 2 * Self.sector...end)] ^= 1 << UInt8(draw.integer(in: 0...7))
      #expect(throws: WitanError.self) { try sample.read(bytes) }
      // Both headers, or a length that no write leaves.
      bytes = sample.bytes
      for index in [0, Self.sector] { bytes[index] ^= 1 }
      for damaged in [bytes, sample.bytes.dropLast(), Array(sample.bytes.prefix(Self.sector))] {
        #expect(throws: WitanError.self) { try sample.read(damaged) }
      }
      // A sector that was synced before the last batch was written.
      bytes = sample.bytes
      let start = draw.integer(in: 2...sample.lastBatch / Self.sector - 1) * Self.sector
      for index in start..<start + Self.sector { bytes[index] = 0 }
      #expect(throws: WitanError.self) { try sample.read(bytes) }
    }
  }
}
