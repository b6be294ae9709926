/// Something that a block of a history did, or a request that it held without running it.
public struct HistoryEntry: Sendable {
  /// A command, reply, error, event or alarm, in the type of the revision that was in effect.
  public struct Value: Equatable, Sendable, CustomStringConvertible {
    package let bytes: [UInt8]
    package let type: any (Codable & Sendable).Type

    /// Throws if the value isn't one of this type.
    public func decoded<Other: Decodable>(as _: Other.Type = Other.self) throws -> Other {
      try CBOR.decodeStrictly(from: bytes)
    }

    public var description: String { (try? type.text(ofEncoded: bytes)) ?? Hex.encode(bytes) }

    public static func == (a: Self, b: Self) -> Bool { a.bytes == b.bytes }
  }

  public enum Result: Equatable, Sendable {
    /// One reply for each command.
    case replies([Value])
    /// The application's error. The commands had no effect.
    case refused(Value)
    case aborted(AbortError)
  }

  public enum Kind: Sendable {
    /// The commands of one transaction, which took effect together or not at all.
    case commands([Value], Result)
    /// Commands that didn't run in this block. They may have run in another.
    case notRun([Value], reason: String)
    /// Commands of a block that wasn't executed, so that it is unknown whether they ran.
    case notExecuted([Value])
    case alarm(Value)
    /// The application's `charge` for a request, and its `begin` of a block, if they had an effect.
    case charge, begin
    case migration(toRevision: Int)
    /// The sender's approval of a change. `approvers` are all keys whose approvals count so far.
    case approval(NetworkChange, Approval, approvers: [PublicKey])
    /// The members and parameters from the next block on.
    case epoch(Epoch, Membership)
  }

  public let block: SequenceNumber
  public let time: Timestamp
  /// The key that signed the request, or that set the alarm.
  public let sender: PublicKey?
  public let kind: Kind
  public internal(set) var events: [Value] = []
  /// The rows of tables that were written or deleted.
  package internal(set) var changes: [StateMap.Change] = []
  /// The tables of the revision that wrote them.
  package internal(set) var tables: [TableLayout] = []
  /// The digest of the request, and the index of the first command in it.
  var place: (request: Digest, index: Int)?

  init(_ kind: Kind, in header: BlockHeader, by sender: PublicKey? = nil) {
    self.kind = kind
    self.sender = sender
    block = header.height
    time = header.timestamp
  }

  /// Whether this entry wrote or deleted a row.
  public func changes<Value>(_ row: Row<Value>) -> Bool { changes.contains { $0.key == row.key } }
}

extension Decodable {
  fileprivate static func text(ofEncoded bytes: [UInt8]) throws -> String {
    "\(try CBOR.decodeStrictly(from: bytes) as Self)"
  }
}

/// Collects the entries of a block while an application executes it.
final class TransactionLog: @unchecked Sendable {
  // Unchecked: one thread creates it, executes the block, and reads it.
  private let header: BlockHeader
  private(set) var entries: [HistoryEntry] = []
  /// The row at which a migration has failed, if that is known.
  private(set) var failedRow: Rehearsal.FailedRow?
  /// The effects of the transaction that has just succeeded.
  private var changes: [StateMap.Change] = []
  private var events: [HistoryEntry.Value] = []

  init(of header: BlockHeader) { self.header = header }

  func recordSuccess<Event: Codable & Sendable>(
    of changes: [StateMap.Change], _ events: ArraySlice<Event>
  ) {
    self.changes = changes.filter { RowRange(prefix: $0.key).isRow }
    self.events = events.map {
      HistoryEntry.Value(bytes: (try? CBOR.encode($0)) ?? [], type: Event.self)
    }
  }

  /// `row` is the one that couldn't be read or written. Otherwise the application has thrown its own
  /// error, and only the rows that it has written show how far it came.
  func recordFailedMigration(at row: [UInt8]?, after changes: [StateMap.Change]) {
    let written = changes.last { RowRange(prefix: $0.key).isRow }?.key
    failedRow = (row ?? written).map { .init(key: $0, isLastWritten: row == nil) }
  }

  /// Adds an entry, with the effects that were recorded since the previous one.
  func add(_ kind: HistoryEntry.Kind, by sender: PublicKey? = nil, at place: (Digest, Int)? = nil) {
    var entry = HistoryEntry(kind, in: header, by: sender)
    entry.changes = exchange(&changes, with: [])
    entry.events = exchange(&events, with: [])
    entry.place = place
    switch kind {
    case .charge, .begin: if entry.changes.isEmpty, entry.events.isEmpty { return }
    default: break
    }
    entries.append(entry)
  }

  /// Adds the operations of one transaction, with their encoded results.
  func add<App: ReplicatedApplication>(
    _ operations: Range<Int>, of request: Request, results: [UInt8], in _: App.Type
  ) {
    var result = HistoryEntry.Result.aborted(.tooLarge)
    var replies: [HistoryEntry.Value] = []
    for (index, outcome) in zip(operations, (try? CallResult.all(in: results)) ?? []) {
      switch outcome {
      case .success(let bytes):
        if request.isCommand(at: index) {
          replies.append(.init(bytes: bytes, type: App.Reply.self))
        }
        result = .replies(replies)
      case .failure(let bytes): result = .refused(.init(bytes: bytes, type: App.Failure.self))
      case .aborted(let error): result = .aborted(error)
      case .rolledBack: break
      }
    }
    let commands = request.commands(at: operations, of: App.Command.self)
    if !commands.isEmpty {
      add(
        .commands(commands, result), by: request.client, at: (request.digest, operations.lowerBound)
      )
    }
  }

  /// Adds the calls of a shared request that its client has to send again.
  func addRest(of request: Request, from index: Int, as type: any (Codable & Sendable).Type) {
    let commands = request.commands(at: index..<request.operations.count, of: type)
    guard !commands.isEmpty else { return }
    add(.notRun(commands, reason: "they need another request"), by: request.client)
  }
}

extension Request {
  fileprivate func isCommand(at index: Int) -> Bool {
    operations.slice(at: index).first != Self.separateCalls[0]
  }

  /// The operations in a range, without the reads.
  func commands(at range: Range<Int>? = nil, of type: any (Codable & Sendable).Type)
    -> [HistoryEntry.Value]
  {
    (range ?? operations.indices).filter(isCommand).map { .init(bytes: operations[$0], type: type) }
  }
}

extension RowRange {
  /// Whether the range begins in a table of the application, and not in an index or the engine's keys.
  var isRow: Bool { !table.isEmpty && !isIndex }
}
