import Foundation
import Testing
import Witan
import WitanLedger
import WitanService
import WitanTestSupport
import WitanText

/// What the JavaScript client makes of a gateway's schema, a node understands.
@Suite(.enabled(if: access("/usr/bin/node", X_OK) == 0, "there is no Node.js"))
struct SchemaTests {
  private struct Everyday: ReplicatedApplication {
    enum Command: Codable {
      case foundation(id: UUID, at: Date, bytes: Data, price: Decimal)
      case numbers(span: Duration, real: Double, wide: UInt128, digest: Digest)
      case collections(ids: Set<UUID>, prices: [String: Decimal])
    }
    static let settings = Settings(name: "everyday")

    func apply(_ command: Command, in tx: inout Transaction) -> Done { Done() }
  }

  private func lines(_ arguments: String...) throws -> [[UInt8]?] {
    let (process, pipe) = (Process(), Pipe())
    process.executableURL = URL(filePath: "/usr/bin/node")
    process.arguments = [URL(inRepository: "Tests/Integration/Clients/schema.mjs").path] + arguments
    process.standardOutput = pipe
    try process.run()
    let output = pipe.fileHandleForReading.readDataToEndOfFile()
    process.waitUntilExit()
    #expect(process.terminationStatus == 0)
    return String(decoding: output, as: UTF8.self).split(separator: "\n").map { Hex.decode($0) }
  }

  @Test func `each command that the schema describes is accepted`() throws {
    func check<App: ReplicatedApplication>(_: App.Type, cases: Int) throws {
      let names = try lines(JSON(schemaOf: App.self, isForGateway: true).text).map { bytes in
        "\(try CBOR.decodeStrictly(App.Command.self, from: bytes ?? []))".prefix { $0 != "(" }
      }
      #expect(Set(names).count == cases)
    }
    try check(Bank.self, cases: 7)
    try check(Registry.self, cases: 8)
    try check(Everyday.self, cases: 3)
  }

  @Test func `a type with its own bytes is described as bytes, although its JSON is a text`() {
    struct Till: ReplicatedApplication {
      static let settings = Settings(name: "till")
      func apply(_ amount: Amount, in tx: inout Transaction) -> Done { Done() }
    }
    let isBytes = [true, false].map {
      JSON(schemaOf: Till.self, isForGateway: $0)["$defs"]?["command"]?["contentEncoding"] != nil
    }
    #expect(isBytes == [true, false])
  }
}
