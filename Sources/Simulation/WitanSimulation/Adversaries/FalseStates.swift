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

/// Serves false states: chunks with wrong or missing pages, and checkpoints without a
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
    var pages = chunk.pages
    let index = context.draw.integer(in: 0...max(0, pages.count - 1))
    switch context.draw.integer(in: 0...3) {
    case 0: pages = last?.pages ?? []
    case 1: pages = Array(pages.prefix(1))
    case 2: pages += pages.suffix(pages.count < Bounds.chunkPages ? 1 : 0)
    default:
      var bytes = pages[index].bytes
      bytes[bytes.count - 1] ^= 1
      pages[index] = Page(bytes) ?? pages[index]
    }
    return StateChunk(query: chunk.query, pages: pages)
  }

  private func spoilt(_ manifest: Manifest, _ context: inout AdversaryContext) -> Manifest {
    guard let certificate = manifest.certificate else {
      return Manifest(lineage: manifest.lineage.reversed(), certificate: nil)
    }
    let old = certificate.summary
    let summary = CheckpointSummary(
      sequence: old.sequence.advanced(by: context.parameters.checkpointInterval),
      lastBlock: old.lastBlock.madeUp, timestamp: old.timestamp,
      applicationRoot: old.applicationRoot.madeUp, systemRoot: old.systemRoot, epoch: old.epoch,
      members: old.members)
    return Manifest(
      lineage: manifest.lineage,
      certificate: CheckpointCertificate(
        summary: summary, epoch: certificate.epoch, signatures: certificate.signatures))
  }
}
