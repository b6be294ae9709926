import Witan
import WitanNode
import WitanProgram
import WitanStore
import WitanText

/// The commands of `witan client` that only the store has.
package enum StoreCommands {
  private struct Options: Sendable {
    var key: String?
    var value: String?
    var receipt: String?

    func keyBytes() throws -> [UInt8] {
      // Invalid bytes of an argument have been replaced, so that different keys would be the same.
      guard key?.unicodeScalars.contains("\u{FFFD}") != true else {
        throw WitanError("the key isn't UTF-8", remedy: "use a client library for binary keys")
      }
      let bytes = Array((key ?? "").utf8)
      guard bytes.count > KeyValueStore.keyLimit else { return bytes }
      throw WitanError(
        "the key has \(bytes.count) bytes", remedy: "give at most \(KeyValueStore.keyLimit)")
    }
  }

  package static let all = [submit, delete, LoadTest.command]

  private static let key: Parameter<Options> = .operand(
    \.key, .text("KEY"), isRequired: true, "a key of the store")
  private static let receipt: Parameter<Options> = .option(
    "receipt", \.receipt, .file, "new file for the receipt, which proves the result")

  private static let submit: Command = .client(
    "submit", "set a value, and print the previous one", options: Options(),
    parameters: [
      key, .operand(\.value, .text("VALUE"), isRequired: true, "its new value"), receipt,
    ],
    examples: [
      Example("witan client --cluster net submit colour blue", "sets a value"),
      Example("witan client --cluster net submit a b --receipt a.receipt", "keeps a proof of it"),
    ]
  ) { own, options, output in
    try write(
      .swap(key: own.keyBytes(), value: Array((own.value ?? "").utf8)), own, options, output)
  }

  private static let delete: Command = .client(
    "delete", "remove a value, and print it", options: Options(), parameters: [key, receipt],
    examples: [
      Example("witan client --cluster net delete colour", "removes a value"),
      Example("witan client --cluster net delete a --receipt a.receipt", "keeps a proof of it"),
    ]
  ) { own, options, output in
    try write(.swap(key: own.keyBytes(), value: nil), own, options, output)
  }

  private static func write(
    _ command: KeyValueStore.Command, _ own: Options, _ options: ClientOptions, _ output: Output
  ) throws -> ExitCode {
    try options.expect(StoreApplication.self)
    let done = try options.submit(command, to: KeyValueStore.self, receipt: own.receipt)
    let previous = String(decoding: try done.value(or: Never.self) as [UInt8]? ?? [], as: UTF8.self)
    output.show([
      Fact("previous", .string(previous), "previous value", previous.isEmpty ? "-" : previous),
      Fact("block", .unsigned(done.block.rawValue), "block"),
    ])
    return .success
  }
}
