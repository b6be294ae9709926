import Witan
import WitanEvents
import WitanNode
import WitanText

/// Methods about blocks and transactions. A transaction is a signed `Request`.
extension NodeService {
  var blockMethods: [RPCMethod] {
    [
      getBlocks, getBlock, getCertificate, sendTransaction, getTransaction, getMempool,
      query,
    ]
  }

  /// The latest blocks that this node has executed, oldest first, with the requests that ran.
  public var recentBlocks: [(height: SequenceNumber, requests: [Request])] {
    history { $0.blocks.map { (height: $0.header.height, requests: $0.requests) } }
  }

  private var height: RPCMethod.Parameter {
    .init("height", .count, default: .null, "the block's number; by default the latest")
  }

  private func block(_ arguments: RPCMethod.Arguments) -> ExecutedBlock? {
    let height = arguments["height"].unsigned
    return history { history in height.map(history.block) ?? history.blocks.last }
  }

  private var getBlocks: RPCMethod {
    RPCMethod(
      "node_getBlocks", "The headers of the latest blocks, newest first.",
      [.init("count", .integer(1...100), default: 20, "number of blocks")],
      returns: [ExecutedBlock.schema]
    ) { [self] arguments in
      .list(history { Array($0.blocks.suffix(arguments.count("count"))) }.reversed(), \.json)
    }
  }

  private var getBlock: RPCMethod {
    RPCMethod(
      "node_getBlock", "A block with its transactions; null unless it is among the latest.",
      [height],
      returns: .optional(["header": ExecutedBlock.schema, "transactions": [Request.schema]]),
      cost: .high
    ) { [self] arguments in
      .optional(block(arguments)) {
        ["header": $0.json, "transactions": .list($0.decision.block.requests, \.json)]
      }
    }
  }

  private var getCertificate: RPCMethod {
    let result: Schema = [
      "height": .count, "digest": .digest, "epoch": .count, "view": .count, "signers": [.count],
      "certificate": .encoded, "certifiedBlock": .encoded,
    ]
    return RPCMethod(
      "node_getCertificate",
      "The commits that decided a block, also for witan client audit; null unless it is recent.",
      [height], returns: .optional(result), cost: .high
    ) { [self] arguments in
      guard let block = block(arguments) else { return nil }
      let certificate = block.decision.certificate
      let lineage = try inspect { $0.lineage(to: certificate.epoch) }
      return [
        "height": .unsigned(certificate.sequence.rawValue),
        "digest": .hex(certificate.digest.bytes),
        "epoch": .unsigned(certificate.epoch.rawValue),
        "view": .unsigned(certificate.view.rawValue),
        "signers": .list(block.signers) { .count($0.rawValue) },
        "certificate": .hex(certificate.encoded),
        "certifiedBlock": .hex(CertifiedBlock(block.decision, lineage: Array(lineage)).encoded),
      ]
    }
  }

  private var sendTransaction: RPCMethod {
    RPCMethod(
      "node_sendTransaction", "Passes a signed transaction to all members, and returns its digest.",
      [.init("transaction", .encoded, "the encoded request")], returns: .digest
    ) { [self] arguments in
      let (verifier, isMember) = try inspect { ($0.verifier, $0.replica.hasSeat) }
      guard isMember else {
        throw RPCError.unavailable(
          "this node isn't a member; send it to a member, or to a gateway")
      }
      let verified: Verified<Request>
      do { verified = try verifier.verify(Request(decoding: arguments.bytes("transaction"))) } catch
      {
        throw RPCError.parameters("the transaction isn't valid on this network: \(error)")
      }
      let request = verified.value
      guard !request.isDirective else {
        throw RPCError.parameters(
          "it would change the network; use the command `network` for that")
      }
      history {
        $0.submissions.append(
          .init(digest: request.digest, client: request.client, number: request.number))
      }
      node.submit(verified)
      return .hex(request.digest.bytes)
    }
  }

  private var getTransaction: RPCMethod {
    let result: Schema = [
      "status": .text, "block": .optional(.count), "result": .optional(.encoded),
      "reason": .optional(.text),
    ]
    return RPCMethod(
      "node_getTransaction",
      "The status of a recent transaction: executed, pending or refused; null if it is unknown.",
      [.init("digest", .digest, "the transaction's digest")], returns: .optional(result)
    ) { [self] arguments in
      guard let digest = Digest(bytes: arguments.bytes("digest")) else { return nil }
      return history { history -> JSON in
        if let (block, index) = history.execution(of: digest) {
          return [
            "status": "executed", "block": .unsigned(block.header.height.rawValue),
            "result": .hex(block.results[index]), "reason": nil,
          ]
        }
        return .optional(history.submissions.last { $0.digest == digest && !$0.isForgotten }) {
          submission in
          [
            "status": submission.refusal == nil ? "pending" : "refused", "block": nil,
            "result": nil,
            "reason": .optional(submission.refusal) { .string($0.description) },
          ]
        }
      }
    }
  }

  private var getMempool: RPCMethod {
    let entry: Schema = [
      "digest": .digest, "client": .digest, "operations": .count, "bytes": .count,
    ]
    return RPCMethod(
      "node_getMempool", "The transactions that wait at this node, oldest first.",
      [.init("limit", .integer(0...100), default: 20, "most transactions to list")],
      returns: ["count": .count, "capacity": .count, "transactions": [entry]]
    ) { [self] arguments in
      let limit = arguments.count("limit")
      let (count, requests) = try inspect { ($0.waitingRequests, $0.oldestWaitingRequests(limit)) }
      let entries = JSON.list(requests) { request in
        [
          "digest": .hex(request.digest.bytes), "client": .hex(request.client.bytes),
          "operations": .count(request.operations.count), "bytes": .count(request.operationBytes),
        ]
      }
      return [
        "count": .count(count), "capacity": .count(AdmissionLimits.requests),
        "transactions": entries,
      ]
    }
  }

  private var query: RPCMethod {
    RPCMethod(
      "node_query", "The application's answer to a query, from this node's latest state.",
      [.init("query", .encoded, "the query, which is answered as for a stranger")],
      returns: ["block": .count, "answer": .encoded]
    ) { [self] arguments in
      let query = arguments.bytes("query")
      guard query.count <= Bounds.queryBytes else {
        throw RPCError.parameters("a query has \(Bounds.queryBytes) bytes at most")
      }
      // No client has this key, and the application's first state doesn't name it either.
      let stranger = PublicKey(bytes: configuration.genesis.digest.bytes) ?? PublicKey()
      guard let (answer, block) = node.answerBlocking(query, for: stranger) else {
        throw RPCError.unavailable("the node has no state yet; it may be starting")
      }
      guard let answer else { throw RPCError.parameters("the application refuses the query") }
      return ["block": .unsigned(block.rawValue), "answer": .hex(answer)]
    }
  }
}

extension ExecutedBlock {
  fileprivate static let schema: Schema = [
    "height": .count, "digest": .digest, "previous": .digest, "proposer": .count, "epoch": .count,
    "view": .count, "timeMillis": .number, "transactions": .count, "signers": [.count],
  ]

  fileprivate var json: JSON {
    [
      "height": .unsigned(header.height.rawValue), "digest": .hex(header.digest.bytes),
      "previous": .hex(header.previous.bytes), "proposer": .count(header.proposer.rawValue),
      "epoch": .unsigned(header.epoch.rawValue),
      "view": .unsigned(decision.certificate.view.rawValue),
      "timeMillis": .millis(Micros(header.timestamp)),
      "transactions": .count(decision.block.requests.count),
      "signers": .list(signers) { .count($0.rawValue) },
    ]
  }
}

extension Request {
  fileprivate static let schema: Schema = [
    "digest": .digest, "client": .digest, "session": .count, "serial": .count,
    "operations": [.encoded],
  ]

  fileprivate var json: JSON {
    [
      "digest": .hex(digest.bytes), "client": .hex(client.bytes), "session": .count(session),
      "serial": .unsigned(serial),
      "operations": .list(Array(operations), JSON.hex),
    ]
  }
}
