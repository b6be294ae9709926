/// Removes steps, and lowers the numbers in the remaining ones, while a failure stays.
struct StepShrinker<App: ReplicatedApplication> {
  private(set) var best: [Step<App>]
  let fails: ([Step<App>]) -> Bool

  mutating func shrink() {
    // Large parts from the end first, which leaves the steps that lead to a state.
    for size in sequence(first: best.count / 2, next: { $0 > 2 ? $0 / 2 : nil }) where size > 1 {
      for start in stride(from: best.count - size, through: 0, by: -size) {
        accept(without(start..<start + size))
      }
    }
    while removeSteps() || lowerNumbers() || removeWithRepair() {}
  }

  @discardableResult
  private mutating func accept(_ steps: [Step<App>]) -> Bool {
    guard fails(steps) else { return false }
    best = steps
    return true
  }

  /// Later steps keep their times.
  private func without(_ range: Range<Int>) -> [Step<App>] {
    var steps = best
    steps.removeSubrange(range)
    if range.upperBound < best.count {
      steps[range.lowerBound].delay = best[range.lowerBound...range.upperBound].reduce(.zero) {
        $0 + $1.delay
      }
    }
    return steps
  }

  private mutating func removeSteps() -> Bool {
    best.indices.reversed().count { accept(without($0..<$0 + 1)) } > 0
  }

  /// Later steps may name what the removed one created, or use what it passed to another client.
  private mutating func removeWithRepair() -> Bool {
    for index in best.indices.reversed() where best.count <= 12 {
      let rest = without(index..<index + 1)
      let sender = best[index].sender
      func repaired(_ change: (Step<App>) -> Step<App>?) -> [Step<App>] {
        Array(rest[..<index]) + rest[index...].map { change($0) ?? $0 }
      }
      let numbers: [UInt64] = rest[index...].flatMap { $0.numbers.map(\.value) }
      var candidates: [[Step<App>]] = []
      for old in Set(numbers).sorted() {
        candidates.append(repaired { $0.replacing(old, by: old - 1) })
      }
      for other in Set(best.map(\.sender)).sorted() where other != sender {
        candidates.append(repaired { $0.replacing(other, by: sender) })
      }
      if candidates.contains(where: { accept($0) }) { return true }
    }
    return false
  }

  private mutating func lowerNumbers() -> Bool {
    var isLower = false
    for index in best.indices.reversed() {
      for old in Set(best[index].numbers.map(\.value)).sorted() {
        for new in [0, 1, 2, 100, 1_000_000] as [UInt64] where new < old {
          guard let step = best[index].replacing(old, by: new),
            accept(best[..<index] + [step] + best[(index + 1)...])
          else { continue }
          isLower = true
          break
        }
      }
    }
    return isLower
  }
}

extension Step {
  var bytes: [UInt8] { (try? CBOR.encode(self)) ?? [] }

  /// The positive integers in the encoding.
  fileprivate var numbers: [(value: UInt64, place: Range<Int>)] {
    var offset = 0
    var found = [(value: UInt64, place: Range<Int>)]()
    let input = CBORInput(bytes)
    while let (kind, argument, end) = try? input.head(at: offset) {
      if kind == .unsigned, argument > 0 { found.append((argument, offset..<end)) }
      offset = end + (kind == .bytes || kind == .text ? Int(argument) : 0)
    }
    return found
  }

  /// Nil unless the type keeps the new number.
  fileprivate func replacing(_ old: UInt64, by new: UInt64) -> Step? {
    var bytes = bytes
    var number = [UInt8]()
    number.append(.unsigned, new)
    for (value, place) in numbers.reversed() where value == old {
      bytes.replaceSubrange(place, with: number)
    }
    return (try? CBOR.decode(Step.self, from: bytes)).flatMap { $0.bytes == bytes ? $0 : nil }
  }

  fileprivate func replacing(_ old: PublicKey, by new: PublicKey) -> Step? {
    try? CBOR.decode(from: bytes.replacing(old.bytes, with: new.bytes))
  }
}
