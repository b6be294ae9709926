/// A frame on the path of a forwarded call. The calls and responses inside are the frames that a
/// client would exchange with a member directly.
package enum TunnelFrame: Equatable, Sendable {
  /// A client's first frame to its node. It proves that the connection belongs to the key: see
  /// ``helloBytesToSign(on:chain:)``.
  case hello(PublicKey, Signature)
  /// A client asks its node to pass a call on to these members.
  case forward([UInt8], to: [ReplicaID], Tunnel.Lane)
  /// That node passes it on.
  case call([UInt8], Tunnel.Lane)
  /// A member responds to that node.
  case response(CallResponse, Tunnel.Lane)
  /// The node passes a response on to its client.
  case forwarded([UInt8], from: ReplicaID)
  /// The node doesn't forward for this client.
  case refused

  private enum Tag: UInt8 {
    case hello = 40, forward, call, response, forwarded, refused
  }

  /// Whether a frame has one of the tags of this type. The rest of it isn't checked.
  package static func handles(_ frame: [UInt8]) -> Bool {
    frame.count > 1 && frame[0] == ByteWriter.formatVersion && Tag(rawValue: frame[1]) != nil
  }

  /// The bytes that a client signs for its hello. `binding` is a secret of the TLS session, so the
  /// signature is of no use on another connection.
  package static func helloBytesToSign(on binding: [UInt8], chain: Digest) -> [UInt8] {
    Array("witan/1k".utf8) + chain.bytes + binding
  }
}

extension TunnelFrame: Canonical {
  package func encode(to writer: inout ByteWriter) {
    writer.write(ByteWriter.formatVersion)
    switch self {
    case .hello(let key, let signature):
      writer.write(tag: Tag.hello.rawValue, key)
      writer.write(signature)
    case .forward(let call, let receivers, let lane):
      writer.write(tag: Tag.forward.rawValue, lane)
      writer.write(receivers)
      writer.write(bytes: call)
    case .call(let call, let lane):
      writer.write(tag: Tag.call.rawValue, lane)
      writer.write(bytes: call)
    case .response(let response, let lane):
      writer.write(tag: Tag.response.rawValue, lane)
      writer.write(response)
    case .forwarded(let response, let member):
      writer.write(tag: Tag.forwarded.rawValue, member)
      writer.write(bytes: response)
    case .refused: writer.write(Tag.refused.rawValue)
    }
  }

  package init(from reader: inout ByteReader) throws(FormatError) {
    try reader.readVersion()
    let tag = try reader.readUInt8()
    switch Tag(rawValue: tag) {
    case .hello: self = .hello(try reader.read(), try reader.read())
    case .forward:
      let lane: Tunnel.Lane = try reader.read()
      let receivers: [ReplicaID] = try reader.readArray(
        "receivers", limit: Membership.memberLimit, minimumSize: 4)
      self = .forward(try reader.readFrame(), to: receivers, lane)
    case .call:
      let lane: Tunnel.Lane = try reader.read()
      self = .call(try reader.readFrame(), lane)
    case .response:
      let lane: Tunnel.Lane = try reader.read()
      self = .response(try reader.read(), lane)
    case .forwarded:
      let member: ReplicaID = try reader.read()
      self = .forwarded(try reader.readFrame(), from: member)
    case .refused: self = .refused
    case nil: throw .unknownTag(tag, of: "tunnelled frame")
    }
  }
}

extension Tunnel.Lane: Canonical {
  package func encode(to writer: inout ByteWriter) { writer.write(rawValue) }

  package init(from reader: inout ByteReader) throws(FormatError) {
    let tag = try reader.readUInt8()
    guard let lane = Self(rawValue: tag) else { throw .unknownTag(tag, of: "lane") }
    self = lane
  }
}

/// Identifies a call, so that a response can be routed without being decoded.
package struct CallName: Hashable, Sendable {
  let digest: Digest
  let isRequest: Bool
}

/// A member's reply or answer, with what the node that forwards it needs to know. That node can't
/// rely on these fields, but the client checks the frame itself.
package struct CallResponse: Equatable, Sendable {
  let name: CallName
  let isBusy: Bool
  package let frame: [UInt8]

  /// The largest reply: its result, and room for its signature and Merkle path.
  private static let replyBytes = Bounds.replyBytes + 4_096
}

extension CallResponse: Canonical {
  package init(_ reply: Reply) {
    name = CallName(digest: reply.body.request, isRequest: true)
    isBusy = reply.body.outcome.isBusy
    frame = reply.encoded
  }

  package init(_ answer: Answer) {
    name = CallName(digest: answer.body.query, isRequest: false)
    isBusy = answer.body.outcome.isBusy
    frame = answer.encoded
  }

  package init(_ answer: [UInt8], toQuestion question: [UInt8]) {
    name = CallName(digest: SHA256.hash(question), isRequest: false)
    isBusy = false
    frame = answer
  }

  package func encode(to writer: inout ByteWriter) {
    writer.write(name.digest)
    writer.write(name.isRequest)
    writer.write(isBusy)
    writer.write(bytes: frame)
  }

  package init(from reader: inout ByteReader) throws(FormatError) {
    name = CallName(digest: try reader.read(), isRequest: try reader.readFlag("kind of a call"))
    isBusy = try reader.readFlag("refusal as busy")
    frame = try reader.readFrame(limit: name.isRequest ? Self.replyBytes : Bounds.frameBytes)
  }
}

extension ByteReader {
  fileprivate mutating func readFrame(limit: Int = Bounds.frameBytes) throws(FormatError) -> [UInt8]
  {
    try readBytes("bytes of a tunnelled frame", limit: limit)
  }
}
