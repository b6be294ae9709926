import CCounters
import Foundation
import WitanDraw
import WitanFuzzTargets

/// Connects libFuzzer to a target.
///
/// ```
/// libFuzzer ── bytes ──▶ test ──▶ target ──▶ nothing, or a finding: ends the process
///  ▲  ▲                             └─ states ─┬▶ extra counters ─┐
///  │  └── feedback: new edges of the code, and new states ◀───────┘
///  └───── inputs that continue from rare states ◀──┘
/// ```
final class Harness: @unchecked Sendable {
  // Unchecked: libFuzzer has one thread.

  let target: FuzzTarget
  private let mutator: ChoiceMutator?
  /// Whether libFuzzer gets feedback about states, in addition to edges of the code.
  private let reportsStates: Bool
  private var frontier = Frontier()
  private var progress = environment("WITAN_FUZZ_PROGRESS").flatMap { Int32($0) }.map(Progress.init)

  /// The harness of the target in `WITAN_FUZZ_TARGET`.
  static let shared = Harness(environment("WITAN_FUZZ_TARGET") ?? "")

  private init(_ name: String) {
    guard let target = FuzzTarget.named(name) else {
      print(
        "WITAN_FUZZ_TARGET must be one of \(FuzzTarget.all.map(\.name).joined(separator: ", "))")
      exit(2)
    }
    self.target = target
    mutator = target.mutator
    reportsStates = environment("WITAN_FUZZ_STATES") != "off"
  }

  /// Runs an input. Returns -1 to keep it out of the corpus.
  func test(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = Array(UnsafeBufferPointer(start: start, count: count))
    var trace = StateTrace()
    defer { progress?.record(trace) }
    switch target.run(bytes, noting: &trace) {
    case .passed:
      if reportsStates {
        // States without steps can't be continued from, and would fill the corpus.
        for visit in trace.visits where visit.steps != nil { witan_note_state(visit.state) }
        frontier.add(trace, of: bytes)
      }
      return 0
    // Invalid bytes may have got further into a decoder than others; invalid choices are useless.
    case .invalid: return mutator == nil ? 0 : -1
    case .found(let finding):
      print("\n== \(target.name) found \(finding)\n")
      if let description = target.description(of: bytes) { print(description) }
      fflush(nil)
      abort()
    }
  }

  // MARK: Mutation

  /// Mutates an input in place and returns its new size.
  func mutate(
    _ start: UnsafeMutablePointer<UInt8>?, _ count: Int, _ limit: Int, _ seed: CUnsignedInt
  ) -> Int {
    // Sometimes use libFuzzer's own mutations, which choices can't express.
    guard seed % 8 != 0, let mutator, let start else { return fuzzerMutate(start, count, limit) }
    var random = Draw(seed: UInt64(seed))
    if random.chance(0.7), let path = frontier.pick(&random) {
      return put(
        mutator.continued(path.bytes, after: path.steps, seed: random.next(), limit: limit), start)
    }
    let bytes = Array(UnsafeBufferPointer(start: start, count: count))
    return put(mutator.mutated(bytes, seed: random.next(), limit: limit), start)
  }

  /// Combines two inputs and returns the size of the result.
  func cross(
    _ one: UnsafePointer<UInt8>?, _ oneCount: Int, _ other: UnsafePointer<UInt8>?,
    _ otherCount: Int, _ start: UnsafeMutablePointer<UInt8>?, _ limit: Int, _ seed: CUnsignedInt
  ) -> Int {
    guard let mutator, let start else { return 0 }
    let bytes = mutator.crossed(
      Array(UnsafeBufferPointer(start: one, count: oneCount)),
      Array(UnsafeBufferPointer(start: other, count: otherCount)), seed: UInt64(seed), limit: limit)
    return put(bytes, start)
  }

  private func put(_ bytes: [UInt8], _ start: UnsafeMutablePointer<UInt8>) -> Int {
    for (index, byte) in bytes.enumerated() { start[index] = byte }
    return bytes.count
  }
}

private func environment(_ name: String) -> String? { getenv(name).map { String(cString: $0) } }

/// libFuzzer's own mutation.
@_silgen_name("LLVMFuzzerMutate")
private func fuzzerMutate(
  _ start: UnsafeMutablePointer<UInt8>?, _ count: Int, _ limit: Int
) -> Int
