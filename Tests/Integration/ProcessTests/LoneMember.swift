import Testing
import Witan
import WitanSimulation
import WitanStore

/// The only member of a store, in virtual time. It produces the test vectors of the wire protocol.
struct LoneMember: HostHarness {
  var host: Host
  var disk = Disk()
  private var now = Micros.seconds(1)

  static func vectors() throws -> KeyValuePairs<String, [UInt8]> {
    let seed = Array<UInt8>(0..<32)
    let client = Signer(try #require(Ed25519.SecretKey(seed: seed)))
    let signer = Signer(try #require(Ed25519.SecretKey(seed: seed.reversed())))
    let store = try Deployment(KeyValueStore())
    let genesis = try Genesis(
      name: "cluster", members: [Member(id: 0, key: signer.publicKey)],
      applicationName: KeyValueStore.settings.name, applicationRoot: store.root,
      administrators: [client.publicKey])
    func request(_ number: UInt64, _ operation: [UInt8]) -> Call {
      .request(
        Request(
          number: number, expiry: 1_000, operations: [operation], signer: client,
          chain: genesis.digest))
    }

    let key = Array("colour".utf8)
    let write = request(
      1, try CBOR.encode(KeyValueStore.Command.swap(key: key, value: Array("blue".utf8))))
    let read = Call.query(
      Query(
        number: 2, mode: .certified(since: 1), content: KeyValueStore.values[key].question,
        signer: client, chain: genesis.digest))
    let heavier = NetworkChange.members([Member(id: 0, key: signer.publicKey, power: 2)])

    var member = try LoneMember(genesis, signer, store)
    let reply = try member.respond(to: write)
    let answer = try member.respond(to: read)
    _ = try member.respond(to: request(3, heavier.operation))
    let change = try #require(member.host.change(to: 1))
    _ = try member.respond(to: request(4, KeyValueStore.Command.put(key: [0], value: nil).bytes))
    let later = try #require(try Answer(decoding: member.respond(to: read)).body.certification)
    let proof = MerkleProof(of: KeyValueStore.values[key].question, later, lineage: [change])
    let signed = try Reply(decoding: reply)
    let receipt = Receipt(
      for: try Request(decoding: Array(write.encoded[2...])), signed.body.outcome, at: 1,
      replies: [signed])
    return [
      "genesis": genesis.encoded, "seed": seed, "request": write.encoded, "reply": reply,
      "query": read.encoded, "answer": answer, "change": change.encoded, "receipt": receipt.encoded,
      "proof": proof.encoded,
    ]
  }

  private init(_ genesis: Genesis, _ signer: Signer, _ store: Deployment) throws {
    host = try Host(
      genesis: genesis, identity: 0, signer: signer,
      at: Moment(uptime: .zero, timeOfDay: 0), application: store)
  }

  /// Returns the response to a call, after ten seconds have passed.
  private mutating func respond(to call: Call) throws -> [UInt8] {
    var response: [UInt8] = []
    handle(.frame(call.encoded, from: .client(1)))
    for _ in 0..<1_000 {
      for action in run(at: Moment(uptime: Duration(now), timeOfDay: Timestamp(now))) {
        if case .reply(let reply, _) = action { response = reply.encoded }
        if case .answer(let answer, _) = action { response = answer.encoded }
      }
      now = now + .milliseconds(10)
      handle(.timer)
    }
    return response
  }

  private mutating func handle(_ event: HostEvent) {
    host.handle(event, at: Moment(uptime: Duration(now), timeOfDay: Timestamp(now)))
  }
}
