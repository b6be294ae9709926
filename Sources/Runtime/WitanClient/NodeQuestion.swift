import Witan
import WitanText

/// A question of a client that a node answers by itself, without agreement. Questions and answers
/// are JSON, and so begin with a brace, which no other frame does.
///
/// ```
/// {"id": 1, "method": "status"}
/// {"id": 2, "method": "verdict", "argument": "60303ae2…"}
/// ```
package struct NodeQuestion: Sendable {
  package let method: String
  package let argument: [UInt8]

  /// The maximum size of a question.
  private static let sizeLimit = 1_024

  package static func isQuestion(_ frame: [UInt8]) -> Bool { frame.first == UInt8(ascii: "{") }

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
    guard frame.count <= sizeLimit,
      let json = try? JSON(parsing: String(decoding: frame, as: UTF8.self)),
      let id = json["id"]?.unsigned, let method = json["method"]?.string,
      let argument = Hex.decode(json["argument"]?.string ?? "")
    else { return nil }
    return (id, NodeQuestion(method: method, argument: argument))
  }
}
