extension Verifier {
  /// The epochs that a verifier knows. Verifiers of one network with equal horizons always give
  /// equal results.
  package struct Horizon: Hashable, Sendable {
    let first: Epoch
    let last: Epoch
    let start: Digest

    init(of terms: [Term]) {
      first = terms.first?.epoch ?? 0
      last = terms.last?.epoch ?? 0
      // This state commits to all earlier changes.
      start = terms.last?.start ?? .zero
    }
  }
}
