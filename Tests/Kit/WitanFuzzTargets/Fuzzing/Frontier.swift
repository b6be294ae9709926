import WitanDraw

/// The states that a search has reached, with the shortest path to each. New inputs continue from
/// rare states.
///
/// ```
/// an input ──▶ step ──▶ step ──▶ step ──▶ step
///                                 ╰ a rare state ──▶ different steps from here
/// ```
///
/// Changing such an input at a random place would usually lose the rare state.
public struct Frontier: Sendable {
  /// The first steps of an input.
  public struct Path: Sendable {
    public fileprivate(set) var bytes: [UInt8]
    /// The number of steps that lead to the state.
    public fileprivate(set) var steps: Int
    /// The number of times that the state was reached or continued from.
    fileprivate var visits = 1
  }

  private var indices: [UInt64: Int] = [:]
  private var paths: [Path] = []
  private let limit: Int

  /// - Parameter limit: The largest number of states to remember.
  public init(limit: Int = 1 << 16) { self.limit = limit }

  /// Records the states of an input.
  public mutating func add(_ trace: StateTrace, of bytes: [UInt8]) {
    for visit in trace.visits {
      guard let steps = visit.steps else { continue }
      if let index = indices[visit.state] {
        paths[index].visits += 1
        if steps < paths[index].steps {
          paths[index].bytes = bytes
          paths[index].steps = steps
        }
      } else if paths.count < limit {
        indices[visit.state] = paths.count
        paths.append(Path(bytes: bytes, steps: steps))
      }
    }
  }

  /// The path to the rarest of several random states; nil if none is known.
  public mutating func pick(_ random: inout Draw) -> Path? {
    let candidates = (0..<8).compactMap { _ in random.pick(paths.indices) }
    guard let rarest = candidates.min(by: { paths[$0].visits < paths[$1].visits }) else {
      return nil
    }
    paths[rarest].visits += 1
    return paths[rarest]
  }
}
