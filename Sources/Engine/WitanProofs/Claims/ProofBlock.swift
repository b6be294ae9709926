import Witan

/// A block together with the claims of its requests, which a quorum must prove before the block is
/// proposed.
///
/// The type is also a collection of those claims, so it can be submitted as one transaction to a
/// network that runs ``ClaimLog``. The leader then puts the claims into a block of its own.
public struct ProofBlock: Equatable, Sendable {
  /// The block as it is proposed, signed and stored.
  public let block: Block
  /// The claims of its requests, in order.
  public let claims: [Claim]

  public var digest: Digest { block.digest }

  /// Wraps a block, and extracts its claims in the same way as the replicas that run `application`.
  public init<App: ReplicatedApplication>(
    _ block: Block, of application: App, under parameters: Parameters = Parameters()
  ) where App.Obligation == Claim {
    self.block = block
    claims = block.requests.flatMap {
      application.requirement(for: $0, under: parameters)?.claims ?? []
    }.compactMap { $0 as? Claim }
  }

  /// Builds a block for a ``ClaimLog`` that contains all claims in one request, signed by `author`.
  /// `chain` is the digest of the genesis. Without an author, the request is left unsigned for a
  /// client to sign.
  public init(
    claims: [Claim], author: Signer? = nil, height: SequenceNumber = 1, previous: Digest = .zero,
    proposer: ReplicaID = 0, timestamp: Timestamp = 0, chain: Digest = .zero
  ) throws {
    let operations = try claims.map { try CBOR.encode($0) }
    let request =
      author.map {
        Request(number: 1, expiry: height, operations: operations, signer: $0, chain: chain)
      }
      ?? Request(
        client: PublicKey(), number: 1, expiry: height, operations: operations,
        signature: Signature())
    block = Block(
      height: height, previous: previous, proposer: proposer, timestamp: timestamp, epoch: 0,
      requests: claims.isEmpty ? [] : [request])
    self.claims = claims
  }
}

extension ProofBlock: RandomAccessCollection {
  public var startIndex: Int { 0 }
  public var endIndex: Int { claims.count }
  public subscript(index: Int) -> Claim { claims[index] }
}

extension ProofBlock: CustomStringConvertible {
  /// The block's number, and the title and script of each claim.
  public var description: String {
    let texts = claims.map { "'\($0.title)': \(String(decoding: $0.script, as: UTF8.self))" }
    return "block \(block.header.height) [\(texts.joined(separator: ", "))]"
  }
}
