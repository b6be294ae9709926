import Witan
import WitanText

/// A question of a client that a node answers by itself, without agreement. Questions and answers
/// are JSON.
///
/// ```
/// {"id": 1, "method": "status"}
/// {"id": 2, "method": "verdict", "argument": "60303ae2…"}
/// ```
package struct NodeQuestion: Sendable {
  package let method: String
  package let argument: [UInt8]

  /// The number of further questions that take as long as this answer.
  package static func surcharge(for answer: [UInt8]) -> Int { answer.count / 4_096 }

  func frame(id: UInt64) -> [UInt8] {
    let json: JSON = [
      "id": .unsigned(id), "method": .string(method), "argument": .string(Hex.encode(argument)),
    ]
    return Array(json.text.utf8)
  }

  package static func answer(_ result: JSON, to id: UInt64) -> [UInt8] {
    Array((["id": .unsigned(id), "result": result] as JSON).text.utf8)
  }

  /// The question in a frame, or nil if there is none.
  package static func read(_ frame: [UInt8]) -> (id: UInt64, question: NodeQuestion)? {
    guard frame.count <= Call.questionBytes,
      let json = try? JSON(parsing: String(decoding: frame, as: UTF8.self)),
      let id = json["id"]?.unsigned, let method = json["method"]?.string,
      let argument = Hex.decode(json["argument"]?.string ?? "")
    else { return nil }
    return (id, NodeQuestion(method: method, argument: argument))
  }
}
