import Witan
import WitanCrypto
import WitanLedger

extension Ledger {
  /// All pages of a state that is held in memory.
  func pages() throws -> [Page] {
    var pages: [Page] = []
    _ = try state.save { pages.append($0) }
    return pages
  }

  /// A checkpoint of the present state.
  var summary: CheckpointSummary {
    CheckpointSummary(
      sequence: 1, lastBlock: .zero, timestamp: 1, applicationRoot: root, systemRoot: .zero,
      epoch: 0, members: .zero)
  }

  /// The answer to a certified read, and its encoded proof.
  func prove(_ query: [UInt8]) throws -> (answer: [UInt8], proof: [UInt8]) {
    let (answer, proof) = try state.proving { try Deployment.certifiedAnswer(to: query, in: $0) }
    return (answer ?? [], proof.encoded)
  }
}
