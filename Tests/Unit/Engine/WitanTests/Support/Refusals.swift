@testable import Witan

extension Verifier {
  /// Why it refuses a message; nil if it doesn't.
  func rejection(of message: Message) -> MessageError? {
    do throws(MessageError) {
      _ = try verify(message)
      return nil
    } catch { return error }
  }
}

extension MessageForger {
  /// Why evidence proves nothing; nil if it convicts.
  func fault(of evidence: Evidence, lineage: [EpochChange] = []) -> EvidenceError? {
    do throws(EvidenceError) {
      try evidence.verify(genesis, lineage: lineage, scheme: scheme)
      return nil
    } catch { return error }
  }
}
