import Synchronization
import Testing
import Witan
import WitanClient
import WitanText

/// Uses a consortium as Door.md advises, checks each response, and notes what it says about the orders.
final class Callers: Sendable {
  enum Effect { case ran, none, unknown }

  /// The codes of the errors that Door.md explains.
  private enum Code {
    static let refused = -32_010
    static let aborted = -32_011
    static let unknown = -32_012
    /// A call with one of these, or without a response, can be repeated.
    static let passing = [nil, -32_002, -32_005]
  }

  private let consortium: Consortium
  /// What the callers were told about each order.
  let effects = Mutex<[UInt64: Effect]>([:])
  /// The highest total that a finished command or linearisable read has shown. A call that begins
  /// later must not see less.
  private let knownTotal = Atomic<UInt64>(0)
  let shouldStop = Atomic(false)

  init(of consortium: Consortium) { self.consortium = consortium }

  private func newCommand() -> Orders.Command {
    let id = effects.withLock { effects in
      defer { effects[UInt64(effects.count) + 1] = .unknown }
      return UInt64(effects.count) + 1
    }
    let padding = String(repeating: "\(id % 10)", count: Int.random(in: 0..<3) == 0 ? 3_000 : 0)
    return Orders.Command(id: id, padding: padding)
  }

  private func record(_ effect: Effect, of commands: [Orders.Command]) {
    effects.withLock { effects in for command in commands { effects[command.id] = effect } }
  }

  private func check(total: UInt64, isAtLeast earlier: UInt64, in call: Comment) {
    #expect(total >= earlier, call)
    knownTotal.max(total, ordering: .sequentiallyConsistent)
  }

  /// Repeats a call while its failure is a passing one.
  private func repeating(_ method: String, _ parameters: JSON = [], at member: Int) async throws
    -> (
      result: JSON?, code: Int?
    )
  {
    while true {
      let (result, code) = try await consortium.call(member, method, parameters)
      if result != nil || !Code.passing.contains(code) { return (result, code) }
      try await pause(milliseconds: 10...400)
    }
  }

  // MARK: Commands

  /// Sends a command or a transaction of two through a door, with a ticket, and perhaps for a receipt.
  @discardableResult
  func order(at member: Int) async throws -> Effect {
    let ticket = try #require(
      try await repeating("app_getTickets", at: member).result?.array?.first)
    let commands = (0..<(Int.random(in: 0..<4) == 0 ? 2 : 1)).map { _ in newCommand() }
    let texts = try commands.map { try JSON(encoding: $0) }
    let receipt = JSON.bool(Int.random(in: 0..<4) == 0)
    let earlier = knownTotal.load(ordering: .sequentiallyConsistent)
    let (method, parameters): (String, JSON) =
      commands.count == 1
      ? ("app_call", ["command": texts[0], "ticket": ticket, "receipt": receipt])
      : ("app_callAtomically", ["commands": .array(texts), "ticket": ticket, "receipt": receipt])
    // A proxy or an impatient caller may repeat a call while it is still in progress.
    async let repetition = Bool.random() ? consortium.call(member, method, parameters) : nil
    let (result, code) = try await repeating(method, parameters, at: member)
    _ = try await repetition
    let name: Comment = "orders \(commands.map(\.id)) at r\(member)"
    let isUnlucky = commands.contains { Orders.refuses($0.id) }

    guard let result else {
      #expect(
        [Code.aborted, Code.unknown].contains(code) || code == Code.refused && isUnlucky, name)
      let effect = code == Code.unknown ? try await settle(commands[0], at: member) : .none
      record(effect, of: commands)
      return effect
    }
    record(.ran, of: commands)
    let replies = try result["replies"]?.array ?? [#require(result["reply"])]
    let totals = try replies.map { try #require($0.unsigned) }
    let first = try #require(totals.first)
    #expect(totals == Array(first..<first + UInt64(commands.count)), name)
    for total in totals { check(total: total, isAtLeast: earlier + 1, in: name) }
    try await readOwnWrite(total: first, block: #require(result["block"]))
    return .ran
  }

  /// An unknown command can't run once a later one of the same key has a result. A read then tells.
  private func settle(_ command: Orders.Command, at member: Int) async throws -> Effect {
    let refused: JSON = ["command": ["id": 0, "padding": ""]]
    while try await repeating("app_call", refused, at: member).code != Code.refused {}
    let row = try await repeating("app_read", ["runs", .unsigned(command.id)], at: member).result
    return try #require(row)["value"]?.unsigned == nil ? .none : .ran
  }

  /// Sends a command through a client of the library.
  func order(with client: ApplicationClient<Orders>) async throws {
    let command = newCommand()
    let earlier = knownTotal.load(ordering: .sequentiallyConsistent)
    do {
      let total = try await client.submit(command).reply
      check(total: total, isAtLeast: earlier + 1, in: "order \(command.id) of a client")
      record(.ran, of: [command])
    } catch is Orders.Failure {
      record(.none, of: [command])
    } catch let error as ClientError {
      record(error.effect == .willNeverRun ? .none : .unknown, of: [command])
    }
  }

  // MARK: Reads

  /// Reads the total as a row or as a range. It must include all that had finished before.
  func readTotal(at member: Int) async throws {
    let earlier = knownTotal.load(ordering: .sequentiallyConsistent)
    let isRow = Bool.random()
    let (result, code) = try await consortium.call(
      member, isRow ? "app_read" : "app_list", isRow ? ["total", 0] : ["table": "total"])
    guard let result else { return #expect(Code.passing.contains(code)) }
    let row = isRow ? result : result["rows"]?.array?.first
    check(total: row?["value"]?.unsigned ?? 0, isAtLeast: earlier, in: "a read at r\(member)")
  }

  /// A read that names a result's block sees that command, at any door.
  private func readOwnWrite(total: UInt64, block: JSON) async throws {
    let member = Int.random(in: Consortium.members)
    let (result, code) = try await consortium.call(
      member, "app_read", ["table": "total", "key": 0, "block": block])
    guard let result else { return #expect(Code.passing.contains(code)) }
    #expect(result["value"]?.unsigned ?? 0 >= total, "a read of block \(block.text) at r\(member)")
  }

  /// Reads the events, each time through another door, until `isComplete` accepts them.
  func followEvents(until isComplete: ([UInt64]) -> Bool) async throws -> [UInt64] {
    var cursor: JSON = "0@0"
    var events: [UInt64] = []
    while !isComplete(events) {
      let (batch, code) = try await consortium.call(
        .random(in: Consortium.members), "app_getEvents", [cursor, 1])
      #expect(Code.passing.contains(code))
      events += try (batch?["events"]?.array ?? []).map { try #require($0["event"]?.unsigned) }
      cursor = batch?["cursor"] ?? cursor
      try await pause(milliseconds: 50...500)
    }
    return events
  }
}
