/// Verification of replies and answers, for clients.
extension Verifier {
  /// Checks the signer's membership and its signature.
  public func verify(_ reply: Reply) throws(MessageError) -> Verified<Reply> {
    guard reply.statement.kind == .reply else { throw .contradictory("the kind of a reply") }
    return try verifySignature(of: reply, signed: reply.signed)
  }

  /// Verifies a reply from a connection whose peer has authenticated itself with
  /// `authenticatedKey`. If that is the signer's key in the reply's epoch, the signature would
  /// prove nothing more to the receiver, and isn't checked.
  func verify(_ reply: Reply, authenticatedKey: PublicKey?) throws(MessageError) -> Verified<Reply>
  {
    guard reply.statement.kind == .reply, let members = members(of: reply.statement.epoch),
      let seat = members.seat(of: reply.signer), members[seat].key == authenticatedKey
    else { return try verify(reply) }
    return markVerified(reply, sentFrom: seat)
  }

  /// Checks the signer's membership and signature and, for a certified answer, the certificate. The
  /// application has to check the Merkle proof of the result.
  ///
  /// The epoch changes in the answer are followed first, because the signer may be a member of an
  /// epoch that isn't known yet.
  public func verify(_ answer: Answer) throws(MessageError) -> Verified<Answer> {
    guard answer.statement.kind == .answer else { throw .contradictory("the kind of an answer") }
    let updated = try following(answer.body.lineage)
    guard let certification = answer.body.certification else {
      return try updated.verifySignature(of: answer, signed: answer.signed)
    }
    guard case .result = answer.body.outcome else { throw .contradictory("proof of a refusal") }
    guard answer.statement.sequence == certification.certificate.sequence else {
      throw .contradictory("the sequence of the certified state")
    }
    if let error = updated.validationError(of: certification.certificate) {
      throw .badCertificate(error)
    }
    return try updated.verifySignature(of: answer, signed: answer.signed)
  }

  /// A copy of this verifier that has verified and learned these epoch changes. Changes that it
  /// already knows are skipped.
  func following(_ lineage: [EpochChange]) throws(MessageError) -> Verifier {
    var updated = self
    for change in lineage where change.certificate.summary.epoch > updated.latestEpoch {
      guard change.certificate.epoch == updated.latestEpoch else {
        throw .badCertificate(.unknownEpoch(change.certificate.epoch))
      }
      if let error = updated.validationError(of: change) { throw .badCertificate(error) }
      updated.addNextEpoch(from: change)
    }
    return updated
  }
}
