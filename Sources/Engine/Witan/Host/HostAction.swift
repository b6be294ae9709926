/// An action that the node performs for its ``Host``. Actions can be performed immediately and in
/// any order: those that depend on a write are returned only after the write was reported.
public enum HostAction: Sendable {
  /// Append records to the journal, sync it, and report `.written`. No other write to the journal
  /// or the archive is requested until then.
  case write([Journal.Record])
  /// Replace the whole journal by these records, atomically and durably, and report `.written`.
  case rewrite([Journal.Record])
  /// Append records to the archive, sync it, and report `.archived`. An ``Audit`` needs them until
  /// the given time of day.
  case archive([Journal.Record], until: Micros)
  /// Have the replica's `StateWorker` perform this job, on another thread, and report `.worked`. No
  /// other job is requested until then. The delay only keeps the members from saving all at once.
  indirect case work(StateJob, after: Micros)
  /// Read pages for a peer, on any thread, and report the resulting event.
  indirect case read(PageRequest)
  /// Send a message to a replica, or to all other members if `to` is nil. It may be lost.
  case send(Message, to: ReplicaID?)
  /// Send a client the reply to its request. It may be lost.
  indirect case reply(Reply)
  /// Send a client the answer to its query. It may be lost.
  indirect case answer(Answer)
  /// Check a received frame, on any thread, and report `.checked`.
  indirect case check(Unchecked)
  /// Answer a question with ``Host/respond(to:)``, now or later, and report `.response`.
  case ask(Question)
  /// An event for monitoring and slashing.
  case report(Report)
}

/// An event that the node passes to its ``Host``.
public enum HostEvent: Sendable {
  /// A frame arrived from this replica or client, as authenticated by its connection.
  case frame([UInt8], from: Inbox<[UInt8]>.Source)
  /// The result of a `.check` action.
  indirect case checked(Checked)
  /// A message from a replica, checked with ``Host/verifier``.
  case message(Verified<Message>)
  /// A request from a client, checked with ``Host/verifier``.
  case request(Verified<Request>)
  /// A query from a client, checked with ``Host/verifier``, and the number of its connection.
  indirect case query(Verified<Query>, from: UInt64)
  /// ``Host/alarm`` is due.
  case alarm
  /// The last `.write` or `.rewrite` is durable. The journal now has this size, in any unit.
  case written(journalSize: Int)
  /// The last `.archive` is durable.
  case archived
  /// The result of the last `.work` action.
  indirect case worked(StateJob.Done)
  /// The result of a `.read` action.
  indirect case read(PageRequest)
  /// The response to an `.ask` action.
  case response(Response)
}

/// The current time of two clocks.
public struct Moment: Hashable, Sendable {
  /// A monotonic clock, for time-outs.
  public var uptime: Micros
  /// The time of day, for the timestamps of blocks.
  public var timeOfDay: Micros

  @inlinable
  public init(uptime: Micros, timeOfDay: Micros) {
    self.uptime = uptime
    self.timeOfDay = timeOfDay
  }
}

/// A peer's query for pages, with the store that may have them.
public struct PageRequest: Sendable {
  let ticket: ChunkTicket
  let source: any PageSource
  var pages: [Page] = []

  /// Reads the pages. Can run on any thread.
  public func read() -> HostEvent {
    var request = self
    var bytes = 0
    for digest in ticket.query.pages where bytes < Bounds.chunkBytes {
      guard let page = source.page(digest), page.digest == digest else { continue }
      request.pages.append(page)
      bytes += page.bytes.count
    }
    return .read(request)
  }
}

/// A received frame with the verifier that checks it.
public struct Unchecked: Sendable {
  let frame: [UInt8]
  let source: Inbox<[UInt8]>.Source
  let verifier: Verifier

  public var byteCount: Int { frame.count }
  /// Whether the frame claims to be a prepare or commit, which has one signature.
  public let isVote: Bool

  /// Checks all signatures and certificates in the frame. Can run on any thread.
  public func checked() -> Checked {
    do throws(Rejection) { return Checked(source: source, result: try result()) } catch {
      return Checked(source: source, result: .refused(error))
    }
  }

  private func result() throws(Rejection) -> Checked.Result {
    if case .replica(let peer) = source {
      return .message(try verifier.verify(frame: frame, from: peer))
    }
    let call: Call
    do { call = try Call(decoding: frame) } catch { throw .malformed(error) }
    switch call {
    case .request(let request): return .request(try verifier.verify(request))
    case .query(let query): return .query(try verifier.verify(query))
    }
  }
}

/// The result of a check.
public struct Checked: Sendable {
  enum Result: Sendable {
    case message(Verified<Message>)
    case request(Verified<Request>)
    case query(Verified<Query>)
    case refused(Rejection)
  }

  let source: Inbox<[UInt8]>.Source
  let result: Result

  /// The message of a replica, if the frame has a valid one.
  package var message: Message? {
    if case .message(let message) = result { message.value } else { nil }
  }

  /// The client whose signature is in the frame, and the connection that delivered it. Replies can
  /// be sent back over this connection. Any client can replay another one's frame, so that a key
  /// may have several connections.
  public var client: (key: PublicKey, connection: UInt64)? {
    guard case .client(let connection) = source else { return nil }
    switch result {
    case .request(let request): return (request.value.client, connection)
    case .query(let query): return (query.value.client, connection)
    case .message, .refused: return nil
    }
  }

  /// The number of the client's request or query.
  package var call: (number: UInt64, isQuery: Bool)? {
    switch result {
    case .request(let request): (request.value.number, false)
    case .query(let query): (query.value.number, true)
    case .message, .refused: nil
    }
  }
}
