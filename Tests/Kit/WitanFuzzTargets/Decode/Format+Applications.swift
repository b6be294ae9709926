import Witan
import WitanStore

extension Format {
  /// What a stranger can send to a typed application, as an operation or a query.
  static let applications: [Format] = [
    Format(
      "Application",
      examples: [
        try CBOR.encode(KeyValueStore.Command.swap(key: [0, 7], value: [1])),

        KeyValueStore.values[[7]].question, Reading.events(after: .start).question,
        Reading.rows(range: KeyValueStore.values.all.range, limit: 2).question,
        KeyValueStore.values[[7]].operation,
        Reading.question(for: [[7], [8]].map { KeyValueStore.values[$0].operation }),
      ]
    ) { (bytes) throws(FindingError) in
      guard !bytes.isEmpty, var store = try? Deployment(KeyValueStore()),
        let write = try? CBOR.encode(KeyValueStore.Command.put(key: [7], value: [1]))
      else { return false }
      let request = Request(
        client: PublicKey(), number: 1, expiry: 1,
        operations: [Request.separateCalls, write, bytes], signature: Signature())
      let reply = store.execute(BlockInput(Example.blocks[0].header, requests: [request])).replies[
        0]
      let answer = store.answer(bytes, for: PublicKey()) ?? []
      let results = (try? CallResult.all(in: reply + answer)) ?? []
      // A question for several rows has any number of results.
      let isShared = bytes.starts(with: Request.separateCalls)
      try expect(
        isShared ? results.count >= 2 : results.count == 3, "results", "a call has no result")
      let certified = try? Deployment.certifiedAnswer(to: bytes, in: store.state)
      try expect(certified ?? answer == answer, "proof", "a certified read has another answer")
      return results.dropFirst().contains { $0 != .aborted(.malformed) }
    }
  ]
}
