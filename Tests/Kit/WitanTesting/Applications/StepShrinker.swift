/// Removes steps, and simplifies the numbers and strings in the remaining ones, while a failure stays.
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
    while removeSteps() || lowerNumbers() || removeWithRepair() || removePairs() {}
    simplifyTexts()
    simplifyFields()
    roundDurations()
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

  /// One step may undo another.
  private mutating func removePairs() -> Bool {
    for second in best.indices.reversed() where best.count <= 16 {
      for first in (0..<second).reversed() {
        let rest = Self(best: without(second..<second + 1), fails: fails)
        if accept(rest.without(first..<first + 1)) { return true }
      }
    }
    return false
  }

  /// A duration is encoded as two large numbers, and lowering one of them leaves an odd time.
  private mutating func roundDurations() {
    let round: [Duration] = [
      .seconds(1), .seconds(2), .minutes(1), .hours(1), .days(1), .days(2), .days(30), .days(365),
    ]
    for index in best.indices {
      let step = best[index]
      for old in [step.delay] + Precedent(step.value, by: nil).values(of: Duration.self)
      where old > .zero {
        for new in round {
          guard new != old else { break }
          guard let step = best[index].replacing(encoded: [old], by: [new]) else { continue }
          if accept(best[..<index] + [step] + best[(index + 1)...]) { break }
        }
      }
    }
  }

  /// Replaces each string in all steps at once, since it may be an identifier.
  private mutating func simplifyTexts() {
    let letters = ["a", "b", "c", "d", "e"]
    var done: Set<String> = []
    for text in best.flatMap(\.texts) where done.insert(text).inserted {
      if letters.contains(where: { $0 == text || replace(text, by: $0) }) { continue }
      // Perhaps only its length matters.
      var present = text
      func shorten(to length: Int) -> Bool {
        let plain = String(repeating: "a", count: length)
        guard plain == present || replace(present, by: plain) else { return false }
        present = plain
        return true
      }
      if text.utf8.count > 1, shorten(to: text.utf8.count) {
        _ = bisect(2..<text.utf8.count, isAfter: shorten)
      }
    }
  }

  /// Two fields may have the same string by chance, although only one of them needs it.
  private mutating func simplifyFields() {
    for texts in best.map(\.texts) {
      for (name, text) in zip(texts, texts.dropFirst()) where text.utf8.count != 1 {
        let steps = best.compactMap { $0.replacing(encoded: [name, text], by: [name, "a"]) }
        if steps.count == best.count, steps.map(\.bytes) != best.map(\.bytes) { accept(steps) }
      }
    }
  }

  private mutating func replace(_ old: String, by new: String) -> Bool {
    let steps = best.compactMap { $0.replacing(old, by: new) }
    return steps.count == best.count && accept(steps)
  }

  /// Later steps may name what the removed one created, or use what it passed to another client.
  private mutating func removeWithRepair() -> Bool {
    for index in best.indices.reversed() where best.count <= 12 {
      let rest = without(index..<index + 1)
      let sender = best[index].sender
      func repaired(_ change: (Step<App>) -> Step<App>?) -> [Step<App>] {
        Array(rest[..<index]) + rest[index...].map { change($0) ?? $0 }
      }
      let numbers: [UInt64] = rest[index...].flatMap { $0.numbers }
      var candidates: [[Step<App>]] = []
      for old in Set(numbers).sorted() {
        candidates.append(repaired { $0.replacing(old, by: old - 1) })
      }
      for other in Set(best.map(\.sender)).sorted() where other != sender {
        candidates.append(repaired { $0.replacing(encoded: [other], by: [sender]) })
      }
      if candidates.contains(where: { accept($0) }) { return true }
    }
    return false
  }

  private mutating func lowerNumbers() -> Bool {
    var isLower = false
    for index in best.indices.reversed() {
      for old in Set(best[index].numbers).sorted() {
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
  fileprivate var numbers: [UInt64] {
    CBORItem.all(in: bytes).filter { $0.kind == .unsigned && $0.argument > 0 }.map(\.argument)
  }

  /// The strings in the encoding, including the names of fields.
  fileprivate var texts: [String] {
    CBORItem.all(in: operation).filter { $0.kind == .text }.map {
      String(decoding: $0.content, as: UTF8.self)
    }
  }

  /// Replaces a number or string. Nil unless the type keeps the new one.
  fileprivate func replacing<Value: Encodable>(_ old: Value, by new: Value) -> Step? {
    guard let old = try? CBOR.encode(old), let new = try? CBOR.encode(new) else { return nil }
    var bytes = bytes
    for item in CBORItem.all(in: bytes).reversed() where bytes[item.place].elementsEqual(old) {
      bytes.replaceSubrange(item.place, with: new)
    }
    return (try? CBOR.decode(Step.self, from: bytes)).flatMap { $0.bytes == bytes ? $0 : nil }
  }

  /// Replaces successive values whose encoding is too long to occur by chance.
  fileprivate func replacing<Value: Encodable>(encoded old: [Value], by new: [Value]) -> Step? {
    func encode(_ values: [Value]) throws -> [UInt8] {
      try Array(values.map { try CBOR.encode($0) }.joined())
    }
    return try? CBOR.decodeStrictly(from: bytes.replacing(encode(old), with: encode(new)))
  }
}
