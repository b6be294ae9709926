import Witan

/// The behaviour of a hostile client.
package enum HostileBehaviour: String, CaseIterable, Hashable, Sendable {
  /// Signs two requests with each number, and sends them to different halves of the replicas. It
  /// changes between sessions, including session 0, without waiting for results.
  case equivocates
  /// Sends requests with an invalid signature: either that of another request, or an empty one.
  case signsBadly = "signs-badly"
}

/// The state of a hostile client.
struct HostileClient: Sendable {
  let behaviour: HostileBehaviour
  let signer: Signer
  var serial: UInt64 = 0
  /// The latest pairs of different requests that share a number, with the replies to them, by
  /// serial.
  var pairs: [UInt64: (requests: [Request], replies: [Reply])] = [:]

  /// The interval at which a hostile client sends requests.
  static let period = Micros.milliseconds(50)

  /// Records a reply, and builds a receipt for each of the two requests with its number. Both
  /// receipts use the same replies, those that match this one, so at most one of them is genuine.
  mutating func receipts(with reply: Reply, lineage: [EpochChange]) -> [Receipt] {
    guard let (requests, earlier) = pairs[reply.body.serial] else { return [] }
    let body = reply.body
    let sequence = reply.statement.sequence
    let replies = earlier.filter { $0.signer != reply.signer || $0.body != body } + [reply]
    pairs[body.serial] = (requests, replies)
    let equal = replies.filter { $0.body == body && $0.statement.sequence == sequence }
    return requests.map {
      Receipt(for: $0, body.outcome, at: sequence, replies: equal, lineage: lineage)
    }
  }

  /// The requests to send now, each with its receivers among the machines.
  mutating func requests(
    for machines: Range<Int>, expiry: SequenceNumber, chain: Digest
  ) -> [(request: Request, receivers: Range<Int>)] {
    func request(_ value: UInt8) -> Request {
      let operation = KeyValueStore.Command.put(key: [UInt8(ascii: "r")], value: [value])
      let session = [0, 1, Request.sessionCount - 1, 1][Int(serial % 4)]
      return Request(
        number: Request.number(serial: serial, in: session), expiry: expiry,
        operations: [operation.bytes], signer: signer,
        chain: chain)
    }
    switch behaviour {
    case .equivocates:
      serial += 1
      let pair = [request(1), request(2)]
      pairs[serial] = (pair, [])
      pairs[serial &- 16] = nil
      let middle = machines.count / 2
      let halves = [machines[..<middle], machines[middle...]]
      // A replica replies only to a request that it received. So each half also gets the request of
      // the previous pair that went to the other half.
      let earlier = pairs[serial - 1]?.requests ?? []
      return Array(zip(earlier.reversed(), halves)) + zip(pair, halves)
    case .signsBadly:
      serial += 1
      let honest = request(1)
      let signature = serial.isMultiple(of: 2) ? request(2).signature : Signature()
      let forged = Request(
        client: honest.client, number: honest.number, expiry: honest.expiry,
        operations: Array(honest.operations), signature: signature)
      return [(forged, machines)]
    }
  }
}
