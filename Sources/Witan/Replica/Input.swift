/// An input of a replica. Large values are indirect, so that inputs are small.
enum Input: Sendable {
  case message(Verified<Message>)
  /// A timer is due: see ``Replica/nextTimer``.
  case timer(Timer)
  /// The number of waiting requests has changed.
  case demand(Demand)
  /// The response to `.assemble`: the requests of the next block.
  case proposal([Request])
  /// The application's response to `.validate`.
  case response(Response)
  /// The response to `.execute`, with the state if a checkpoint follows the block.
  indirect case executed(SequenceNumber, StateDigests?)
  /// The response to `.serve`, or nil if the state is no longer kept.
  indirect case served(ChunkTicket, StateChunk?)
  /// The response to `.verifyChunk`, for the checkpoint at this sequence.
  case chunkVerified(ChunkAddress, of: SequenceNumber, isValid: Bool)
  /// The response to `.finishInstall`, with the sessions for the journal, or nil if installing
  /// failed.
  indirect case installed(SequenceNumber, SessionChanges?)
}

/// The purpose of a timer. There is at most one timer for each.
public enum Timer: UInt8, CaseIterable, Sendable {
  /// The leader hasn't made progress in time.
  case progress
  /// The next leader hasn't opened its view in time.
  case viewChange
  /// The leader proposes the requests that have gathered.
  case propose
  /// The replica sends its status, and asks for missing messages.
  case status
  /// A requested chunk of state hasn't arrived.
  case fetch
  /// The leader's turn is over.
  case turn
}

/// The requests that wait to be ordered at this replica.
struct Demand: Equatable, Sendable {
  var hasRequests = false
  /// The number of requests that could be proposed now.
  var ready = 0
  /// Whether the leader hasn't proposed a request that was forwarded to it.
  var isOverdue = false
  /// The longest time that the application needed to admit such a request.
  var validationTime: Micros = 0

  init() {}

  var isNone: Bool { !hasRequests && ready == 0 && !isOverdue }
}

/// The state after an executed block at which a checkpoint is taken.
struct StateDigests: Sendable {
  /// The root of the application's state, and its number of chunks.
  let application: (root: Digest, chunks: UInt32)
  /// The root of the clients' sessions, and their number of chunks.
  let sessions: (root: Digest, chunks: UInt32)
  /// The changes of the sessions since the last checkpoint, for the journal.
  let changes: SessionChanges
  /// The members of the next epoch, or nil if they stay. Ignored unless the epoch may end here.
  let nextMembers: [Member]?
}

/// A query for a chunk of a checkpoint's state.
@usableFromInline
struct ChunkTicket: Hashable, Sendable {
  let sequence: SequenceNumber
  let address: ChunkAddress
  /// The replica that sent the query.
  let replica: ReplicaID
}
