@testable import Witan

extension Verifier {
  /// Why it refuses a message; nil if it doesn't.
  func rejection(of message: Message) -> Rejection? {
    do throws(Rejection) {
      _ = try verify(message)
      return nil
    } catch { return error }
  }
}

extension MessageForger {
  /// Why evidence proves nothing; nil if it convicts.
  func fault(of evidence: Evidence, lineage: [EpochChange] = []) -> EvidenceFault? {
    do throws(EvidenceFault) {
      try evidence.verify(genesis, lineage: lineage, scheme: scheme)
      return nil
    } catch { return error }
  }
}
