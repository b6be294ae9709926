import Testing
import WitanCrypto
import WitanDraw
import WitanTestSupport

@testable import Witan

/// Damaged bytes must be refused with a reason, or decode to a value that encodes to them.
struct HostileBytesTests {
  /// In vectors up to this size all values are tried for bytes that are restricted, such as tags
  /// and counts.
  private static let smallSize = 126

  /// The bits to flip in every byte: all, and each alone.
  private static let turns = ([255, 2, 4, 8, 1, 16, 32, 64, 128] as [UInt8]).sweep(every: 4)
  /// The same, followed by all other combinations.
  private static let allTurns = turns + (1...255).filter { !turns.contains($0) }

  @Test(
    "F38: every changed byte is refused, or decodes to a value that is refused",
    arguments: GoldenVector.all)
  func singleBytes(of vector: GoldenVector) {
    var wrong: [String] = []
    var changed = vector.bytes
    for index in vector.bytes.indices {
      defer { changed[index] = vector.bytes[index] }
      var canBeAny = true
      for (count, turn) in Self.allTurns.enumerated() {
        if count == Self.turns.count, index > 1, canBeAny || vector.bytes.count > Self.smallSize {
          break
        }
        let byte = vector.bytes[index] ^ turn
        changed[index] = byte
        guard case .success(let rewritten) = vector.rewritten(changed) else {
          canBeAny = false
          continue
        }
        // A value must have only one encoding.
        if rewritten != changed { wrong.append("\(byte) at \(index) has two forms") }
        if vector.isAccepted?(changed) ?? false {
          wrong.append("\(byte) at \(index) is accepted")
        }
      }
    }
    #expect(wrong == [])
  }

  @Test(
    "F39: truncations and trailing bytes are refused with a reason", arguments: GoldenVector.all)
  func truncations(of vector: GoldenVector) {
    var readable: [Int] = []
    for length in vector.bytes.indices {
      guard case .failure(let reason) = vector.rewritten(Array(vector.bytes[..<length])),
        !reason.description.isEmpty
      else {
        readable.append(length)
        continue
      }
    }
    #expect(readable == [])
    #expect(vector.rewritten(vector.bytes + [0]) == .failure(.trailingBytes(1)))
    #expect(
      vector.rewritten(vector.bytes + vector.bytes)
        == .failure(.trailingBytes(vector.bytes.count)))
  }

  /// Counts, lengths and counters may be anywhere, so all places are tried.
  @Test(
    "F39, F42: the largest numbers trap neither decoding nor verification",
    arguments: GoldenVector.all)
  func largestNumbers(in vector: GoldenVector) {
    for width in [4, 2, 8, 16].sweep(every: 2) {
      for start in 0..<max(0, vector.bytes.count - width) {
        var changed = vector.bytes
        for index in start..<start + width { changed[index] = 0xff }
        if case .success(let rewritten) = vector.rewritten(changed) {
          #expect(rewritten == changed)
          _ = vector.isAccepted?(changed)
        }
      }
    }
  }
}

/// Random bytes and random changes to valid ones.
struct RandomBytesTests {
  @Test(
    "Random bytes after a valid beginning are refused or encode to themselves",
    arguments: GoldenVector.all)
  func continued(_ vector: GoldenVector) {
    var draw = Draw(seed: 0xc0de).split("continued", UInt64(vector.bytes.count))
    for _ in 0..<200 {
      let kept = draw.integer(in: 0...vector.bytes.count)
      let length = draw.integer(in: 0...200)
      let extremes = draw.chance(0.5)
      let tail = (0..<length).map { _ in
        extremes ? draw.pick([0, 1, 0xff]) ?? 0 : UInt8(draw.choice(upTo: 255))
      }
      expectSound(Array(vector.bytes[..<kept]) + tail, vector)
    }
  }

  @Test(
    "Removed, doubled and shuffled pieces are refused or encode to themselves",
    arguments: GoldenVector.all)
  func spliced(_ vector: GoldenVector) {
    var draw = Draw(seed: 0xc0de).split("spliced", UInt64(vector.bytes.count))
    for _ in 0..<200 {
      var bytes = vector.bytes
      for _ in 0..<draw.integer(in: 1...3) where !bytes.isEmpty {
        let start = draw.integer(in: 0...bytes.count - 1)
        let end = draw.integer(in: start...min(bytes.count - 1, start + 80))
        let piece = Array(bytes[start...end])
        switch draw.choice(upTo: 2) {
        case 0: bytes.removeSubrange(start...end)
        case 1: bytes.insert(contentsOf: piece, at: start)
        default: bytes.replaceSubrange(start...end, with: draw.shuffled(piece))
        }
      }
      expectSound(bytes, vector)
    }
  }

  private func expectSound(_ bytes: [UInt8], _ vector: GoldenVector) {
    guard case .success(let rewritten) = vector.rewritten(bytes) else { return }
    if rewritten != bytes { Issue.record("\(vector.name) reads \(Hex.encode(bytes)) as another") }
    if bytes != vector.bytes, vector.isAccepted?(bytes) ?? false {
      Issue.record("\(vector.name) accepts \(Hex.encode(bytes))")
    }
  }
}
