import Witan
import WitanCrypto

extension Format {
  static let core: [Format] = [
    Format(Message.self, examples: Example.messages) { (message) throws(FindingError) in
      // Verification must not trap, whether or not the signature is valid.
      _ = try? TestNetwork.four.verifier.verify(message)
    },
    Format(Journal.Record.self, examples: try Example.records),
    Format(HistoryRecord.self, examples: Example.history),
    Format(Request.self, examples: Example.blocks[0].requests),
    Format(Query.self, examples: [Example.query]),
    Format(Call.self, examples: [.request(Example.blocks[0].requests[0]), .query(Example.query)]),
    Format(
      TunnelFrame.self,
      examples: [
        .hello(PublicKey(), Signature()), .forward([1], to: [0, 2], .gateway),
        .call([1], .organisation),
        .response(CallResponse(Example.answer), .gateway), .forwarded([1], from: 2), .refused,
      ]),
    Format(Reply.self, examples: Example.replies),
    Format(Sealed<AnswerBody>.self, named: "Answer", examples: [Example.answer]),
    Format(Block.self, examples: [Example.blocks[0]]),
    Format(BlockHeader.self, examples: [Example.blocks[0].header]),
    Format(
      Genesis.self,
      examples: [
        try Genesis(
          name: "network", members: TestNetwork.four.members.members, applicationName: "store",
          applicationData: [1, 2],
          timestamp: 1)
      ]),
    Format(Parameters.self, examples: [Parameters()]),
    Format(Membership.self, examples: [TestNetwork.four.members]),
    Format(CheckpointRecord.self, examples: [try Example.checkpoint]),
    Format(Evidence.self, examples: Example.evidence) { (evidence) throws(FindingError) in
      _ = try? evidence.verify(by: TestNetwork.four.verifier)
    },
  ]

  static let certificates: [Format] = [
    Format(Lock.self, examples: Example.locks),
    Format(SignatureSet.self, examples: [Example.stable.signatures]),
    Format(CommitCertificate.self, examples: [Example.decision.certificate]) {
      (certificate) throws(FindingError) in
      _ = TestNetwork.four.verifier.validationError(of: certificate)
    },
    Format(CheckpointCertificate.self, examples: [Example.stable]) {
      (certificate) throws(FindingError) in
      _ = TestNetwork.four.verifier.validationError(of: certificate)
    },
    Format(EpochChange.self, examples: [Example.change]) { (change) throws(FindingError) in
      _ = TestNetwork.four.verifier.validationError(of: change)
    },
  ]
}
