import Foundation
import Testing

/// Whether tests sweep over all their seeds, sizes and adversaries: `WITAN_SWEEPS=1 swift test`.
public let isSweeping = ProcessInfo.processInfo.environment["WITAN_SWEEPS"] != nil

extension Sequence {
  /// All cases in a sweep; otherwise the first of each `step`.
  public func sweep(every step: Int) -> [Element] {
    enumerated().filter { isSweeping || $0.offset.isMultiple(of: step) }.map(\.element)
  }
}

extension Trait where Self == ConditionTrait {
  /// The test runs only in a sweep.
  public static var sweep: Self { .enabled(if: isSweeping, "it runs with WITAN_SWEEPS=1") }
}
