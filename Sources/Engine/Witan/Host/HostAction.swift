/// An action that the node performs for its `Host`. Actions can be performed immediately and in
/// any order: those that depend on a write are returned only after the write was reported.
@_documentation(visibility: internal)
public enum HostAction: Sendable {
  /// Append records to the journal, sync it, and report `.written`. No other write to the journal
  /// or the archive is requested until then.
  case write([Journal.Record])
  /// Replace the whole journal by these records, atomically and durably, and report `.written`.
  case rewrite([Journal.Record])
  /// Append records to the archive, sync it, and report `.archived`. An `Audit` needs them until
  /// the given time of day.
  case archive([Journal.Record], until: Timestamp)
  /// Have the replica's `StateWorker` perform this job, on another thread, and report `.worked`. No
  /// other job is requested until then. The delay `after` only keeps the members from all saving at
  /// once; correctness doesn't depend on it.
  indirect case work(StateJob, after: Duration)
  /// Read pages for a peer, on any thread, and report the resulting event.
  indirect case read(PageRequest)
  /// Send a message to a replica, or to all other members if `to` is nil. It may be lost.
  case send(Message, to: ReplicaID?)
  /// Send the reply to a request over these clients' connections. It may be lost.
  indirect case reply(Reply, to: [UInt64])
  /// Send the answer to a query over these clients' connections. It may be lost.
  indirect case answer(Answer, to: [UInt64])
  /// Check a small frame now, on this thread, and report `.checked`.
  indirect case check(Unchecked)
  /// Check frames on another thread, and report `.checked` for each.
  case checkInBackground([Unchecked])
  /// Answer a client's query, on any thread, and report the resulting event.
  indirect case query(QueryJob)
  /// Have the solver check a claim, and report the event that `SolverJob.finished` returns.
  indirect case solve(SolverJob)
  /// Answer a question with `Host.respond(to:)`, now or later, and report `.response`.
  case ask(Question)
  /// An event for monitoring and slashing.
  case report(Report)
}

/// An event that the node passes to its `Host`.
@_documentation(visibility: internal)
public enum HostEvent: Sendable {
  /// A frame arrived from this replica or client, as authenticated by its connection.
  case frame([UInt8], from: FrameSource)
  /// A client has connected from this address: an IPv4 address, or any other number. All
  /// connections from one address are one sender in the fair queues. Without this event, each
  /// connection counts as a separate sender.
  case clientJoined(UInt64, address: UInt64)
  /// A client's connection has ended.
  case clientLeft(UInt64)
  /// The result of a check.
  indirect case checked(Checked)
  /// A message from a replica, checked with `Host.verifier`.
  case message(Verified<Message>)
  /// A request from a client, checked with `Host.verifier`, and the connection that gets the
  /// reply. Without a connection, it counts as the node's own request, such as a directive.
  case request(Verified<Request>, from: UInt64? = nil)
  /// A query from a client, checked with `Host.verifier`, and the number of its connection.
  indirect case query(Verified<Query>, from: UInt64)
  /// `Host.timerDue` is due.
  case timer
  /// The last `.write` or `.rewrite` is durable. The journal now has this size, in any unit.
  case written(journalSize: Int)
  /// The write in progress can't complete for the time being, because the disk is full.
  case diskFull
  /// The last `.archive` is durable.
  case archived
  /// The result of the last `.work` action.
  indirect case worked(StateJob.Done)
  /// The result of a `.read` action.
  indirect case read(PageRequest)
  /// The result of a `.solve` action.
  indirect case solved(SolverJob, Ruling)
  /// The response to an `.ask` action.
  case response(Response)
}

/// A peer's query for pages, with the store that may have them.
@_documentation(visibility: internal)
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
@_documentation(visibility: internal)
public struct Unchecked: Sendable {
  package let frame: [UInt8]
  let label: Inbox.Label
  let verifier: Verifier

  package var source: FrameSource { label.source }

  /// Checks all signatures and certificates in the frame. Can run on any thread.
  public func checked() -> Checked {
    var signed: SignedStatement?
    do throws(MessageError) { return Checked(label: label, result: try result(&signed)) } catch {
      return Checked(
        label: label, result: .refused(error, kind: signed?.statement.kind, signer: signed?.signer))
    }
  }

  private func result(_ signed: inout SignedStatement?) throws(MessageError) -> Checked.Result {
    if case .replica(let peer) = source {
      let message = try Verifier.decode(frame)
      signed = message.signed
      return .message(try verifier.verify(message, from: peer))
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
@_documentation(visibility: internal)
public struct Checked: Sendable {
  enum Result: Sendable {
    case message(Verified<Message>)
    case request(Verified<Request>)
    case query(Verified<Query>)
    case refused(MessageError, kind: StatementKind?, signer: ReplicaID?)
  }

  let label: Inbox.Label
  let result: Result

  /// The message of a replica, if the frame has a valid one.
  package var message: Message? {
    if case .message(let message) = result { message.value } else { nil }
  }
}
