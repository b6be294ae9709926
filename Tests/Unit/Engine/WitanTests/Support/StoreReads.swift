import Witan
import WitanStore

/// The question for a key of the store.
func storeQuestion(_ key: UInt8) -> [UInt8] { KeyValueStore.values[[key]].question }

/// The answer to that question, if the key has this value.
func storeAnswer(_ key: UInt8, _ value: [UInt8]?) -> [UInt8] {
  var list = RowList()
  if let value, let bytes = try? CBOR.encode(value) {
    list.keys = [KeyValueStore.values[[key]].key]
    list.values = [bytes]
  }
  return CallResult.success((try? CBOR.encode(list)) ?? []).encoded
}

/// A state of the store in which key 5 has the value 7, and the proof of that.
struct CertifiedRow {
  let question = storeQuestion(5)
  let answer = storeAnswer(5, [7])
  let root: Digest
  let proof: [UInt8]

  init() throws {
    var state = StateMap()
    try KeyValueStore().transact(on: &state) { try $0.set(KeyValueStore.values[[5]], to: [7]) }
    root = try state.root
    proof = try state.proving { try Deployment.certifiedAnswer(to: storeQuestion(5), in: $0) }.proof
      .encoded
  }
}

extension Outcome {
  /// The outcome of a swap whose key had this value, or of a put.
  static func previous(_ value: [UInt8]?) -> Self {
    .result(CallResult.success((try? CBOR.encode(value)) ?? []).encoded)
  }

  /// The outcome of the question for key 1.
  static func found(_ value: [UInt8]?) -> Self { .result(storeAnswer(1, value)) }
}
