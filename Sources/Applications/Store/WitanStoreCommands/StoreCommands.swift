import CWitanSystem
import Witan
import WitanNode
import WitanProgram
import WitanStore
import WitanText

/// The commands of `witan client` that read and write the store.
package enum StoreCommands {
  private struct Options: Sendable {
    var key: String?
    var value: String?
    var receipt: String?
    var isCertified = false
    var cursor: String?

    func keyBytes() throws -> [UInt8] {
      // Invalid bytes of an argument have been replaced, so that different keys would be the same.
      guard key?.unicodeScalars.contains("\u{FFFD}") != true else {
        throw Diagnostic("the key isn't UTF-8", remedy: "use a client library for binary keys")
      }
      let bytes = Array((key ?? "").utf8)
      guard bytes.count > KeyValueStore.keyLimit else { return bytes }
      throw Diagnostic(
        "the key has \(bytes.count) bytes", remedy: "give at most \(KeyValueStore.keyLimit)")
    }
  }

  package static let all = [submit, read, delete, list, watch, LoadTest.command]

  private static let key: Parameter<Options> = .operand(
    \.key, .text("KEY"), isRequired: true, "a key of the store")
  private static let receipt: Parameter<Options> = .option(
    "receipt", \.receipt, .file, "new file for the proof of the result")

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
    let client = try options.client(of: KeyValueStore.self)
    // No node can create the receipt later.
    try own.receipt.map(TextFile.create)
    var isKept = false
    defer { if !isKept, let path = own.receipt { witan_unlink(path) } }
    let done = try options.wait { try await client.submit(command) }
    let previous = String(decoding: done.reply ?? [], as: UTF8.self)
    output.show([
      Fact("previous", .string(previous), "previous value", previous.isEmpty ? "-" : previous),
      Fact("block", .unsigned(done.block.rawValue), "block"),
    ])
    if let path = own.receipt {
      try TextFile.write(done.receipt.encoded, to: path)
      isKept = true
    }
    return .success
  }

  private static let list: Command = .client(
    "list", "print keys in order",
    discussion: ["A long list takes several reads, and includes writes between them."],
    options: Options(),
    parameters: [.operand(\.key, .text("PREFIX"), isRequired: false, "the beginning of the keys")],
    examples: [
      Example("witan client --cluster net list", "prints all keys"),
      Example("witan client --cluster net list user/", "prints those that begin with user/"),
    ]
  ) { own, options, output in
    try options.expect(StoreApplication.self)
    let client = try options.client(of: KeyValueStore.self)
    let prefix = try own.keyBytes()
    var next = Optional(KeyValueStore.values[prefix: prefix])
    while let rows = next {
      let batch = try options.wait { try await client.read(rows) }
      for key in batch.rows.map({ String(decoding: $0.key, as: UTF8.self) }) {
        output.line(key.harmless)
        output.record(["key": .string(key)])
      }
      next = batch.rest
    }
    return .success
  }

  private static let watch: Command = .client(
    "watch", "print the key of each write, until it is stopped",
    discussion: ["Each line begins with a cursor. The network keeps the last million writes."],
    options: Options(),
    parameters: [
      .operand(\.key, .text("PREFIX"), isRequired: false, "the beginning of the keys"),
      .option(
        "after", \.cursor, .text("CURSOR"), "the last write that was seen (default: the latest)"),
    ],
    examples: [
      Example("witan client --cluster net watch user/", "follows the keys that begin with user/"),
      Example("witan client --cluster net watch --after 0@0", "begins with the first write"),
    ]
  ) { own, options, output in
    try options.expect(StoreApplication.self)
    let client = try options.client(of: KeyValueStore.self)
    let prefix = try own.keyBytes()
    let given = own.cursor.flatMap { EventCursor($0) }
    guard given != nil || own.cursor == nil else {
      throw Diagnostic("--after isn't a cursor", remedy: "give the first word of a line, like 17@5")
    }
    let latest = try options.wait { try await client.eventBatch(after: given).latest }
    var signals = Signals()
    // This thread waits while the task prints.
    nonisolated(unsafe) let output = output
    try signals.run {
      do {
        for try await write in client.events(after: given ?? latest) {
          guard let written = write.event, written.starts(with: prefix) else { continue }
          let key = String(decoding: written, as: UTF8.self)
          output.line("\(write.cursor) \(key.harmless)")
          output.record(["cursor": .string("\(write.cursor)"), "key": .string(key)])
        }
      } catch is CancellationError {}
    }
    return .success
  }

  private static let read: Command = .client(
    "read", "print a value", options: Options(),
    parameters: [
      key,
      .flag(
        "certified", \.isCertified, "read from one replica, with a proof, from the last checkpoint"),
    ],
    examples: [
      Example("witan client --cluster net read colour", "prints the latest value"),
      Example("witan client --cluster net read colour --certified", "asks a single replica"),
    ]
  ) { own, options, output in
    try options.expect(StoreApplication.self)
    let client = try options.client(of: KeyValueStore.self)
    let row = try KeyValueStore.values[own.keyBytes()]
    let found = try options.wait {
      try await client.read(
        Rows<[UInt8], [UInt8]>(row.range), provedAfter: own.isCertified ? 0 : nil)
    }
    let value = found.rows.first.map { String(decoding: $0.value, as: UTF8.self) }
    if let value { output.line(value) } else { output.note("the key has no value") }
    output.record([
      "value": .optional(value, JSON.string), "block": .count(found.block.rawValue),
    ])
    return value == nil ? .bad : .success
  }

}
