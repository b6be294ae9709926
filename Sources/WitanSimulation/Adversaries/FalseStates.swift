import Witan

/// Votes for false states: another digest, a checkpoint where none is due, or one far ahead.
struct FalseCheckpointVoter: Adversary {
  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    guard case .checkpoint(let vote) = message else {
      return context.pass(message, to: audience)
    }
    let sequence = vote.statement.sequence
    let interval = context.parameters.checkpointInterval
    let claimed: SequenceNumber =
      switch context.draw.integer(in: 0...3) {
      case 0: sequence.advanced(by: interval)
      case 1: sequence.advanced(by: interval &* 1_000)
      case 2: sequence.next
      default: sequence
      }
    let forgery = context.restate(message) { $0.with(sequence: claimed, digest: $0.digest.madeUp) }
    if let forgery { context.pass(forgery, to: audience) }
  }
}

/// Serves false states: chunks with wrong bytes, proofs or addresses, and checkpoints without a
/// quorum's signatures.
struct FalseStateServer: Adversary {
  /// The last chunk that the replica served.
  private var last: StateChunk?

  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    var forgery: Message?
    switch message {
    case .chunk(let chunk):
      forgery = context.reseal(chunk, spoilt(chunk.body, &context)).map(Message.chunk)
    case .manifest(let manifest):
      forgery = context.reseal(manifest, spoilt(manifest.body, &context)).map(Message.manifest)
    default: break
    }
    context.pass(forgery ?? message, to: audience)
  }

  private mutating func spoilt(_ chunk: StateChunk, _ context: inout AdversaryContext) -> StateChunk
  {
    defer { last = chunk }
    // Only a large state has two.
    if let last, case .application(let index) = chunk.address,
      case .application(let other) = last.address, index != other, context.draw.chance(0.25)
    {
      return StateChunk(address: chunk.address, bytes: last.bytes, proof: last.proof)
    }
    switch context.draw.integer(in: 0...2) {
    case 0:
      var bytes = chunk.bytes
      if bytes.isEmpty { bytes = [1] } else { bytes[bytes.count / 2] ^= 1 }
      return StateChunk(address: chunk.address, bytes: bytes, proof: chunk.proof)
    case 1:
      let proof = chunk.proof.isEmpty ? [Digest.zero] : chunk.proof.dropLast()
      return StateChunk(address: chunk.address, bytes: chunk.bytes, proof: proof)
    default:
      return StateChunk(
        address: chunk.address, bytes: Array(chunk.bytes.dropLast()), proof: chunk.proof)
    }
  }

  private func spoilt(_ manifest: Manifest, _ context: inout AdversaryContext) -> Manifest {
    guard let certificate = manifest.certificate else {
      return Manifest(lineage: manifest.lineage.reversed(), certificate: nil)
    }
    let old = certificate.summary
    let summary = CheckpointSummary(
      sequence: old.sequence.advanced(by: context.parameters.checkpointInterval),
      lastBlock: old.lastBlock.madeUp, timestamp: old.timestamp,
      applicationRoot: old.applicationRoot.madeUp, applicationChunks: old.applicationChunks,
      sessionsRoot: old.sessionsRoot, sessionChunks: old.sessionChunks, epoch: old.epoch,
      members: old.members)
    return Manifest(
      lineage: manifest.lineage,
      certificate: CheckpointCertificate(
        summary: summary, epoch: certificate.epoch, signatures: certificate.signatures))
  }
}
