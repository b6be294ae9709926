import Testing

@testable import Witan

struct SlotWindowTests {
  /// A loop over a window would not end if the next number were the same again.
  @Test func `a window never contains the largest sequence`() {
    for distance in UInt64(0)...6 {
      let low = SequenceNumber(.max - distance)
      let window = SlotWindow(low: low, size: 4)
      #expect(!window.contains(SequenceNumber(.max)))
      let sequences = (0...6).map { low.advanced(by: $0) }.filter(window.contains)
      #expect(sequences.count == Int(min(4, max(1, distance) - 1)))
      #expect(window.sequences.allSatisfy { window.contains(SequenceNumber($0)) })
    }
  }

  @Test func `a window has its size and keeps the decisions of one window below`() {
    var window = SlotWindow(low: 0, size: 4)
    for low in [0, 3, 9] as [SequenceNumber] {
      window.advance(to: low)
      let sequences = (0...20).map { SequenceNumber($0) }
      #expect(sequences.filter(window.contains) == (1...4).map { low.advanced(by: $0) })
      let least = low.rawValue - min(4, low.rawValue)
      #expect(
        sequences.filter(window.canStoreDecision)
          == (least + 1...low.rawValue + 4).map { SequenceNumber($0) })
    }
    window.advance(to: SequenceNumber(.max))
    #expect(window.sequences.isEmpty)
  }

  /// Two windows of three need a ring of eight, which has two spare slots.
  @Test("F32: spare slots keep no blocks")
  func spareSlots() throws {
    let network = try Network()
    var window = SlotWindow(low: 3, size: 3)
    for sequence in [4, 5, 6] as [SequenceNumber] {
      window[sequence].storeAndDropUnused(network.block(sequence))
    }
    #expect(window.blocks.count == 3)
    window.advance(to: 9)
    #expect(window.blocks.isEmpty)
  }
}
