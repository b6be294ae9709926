/// An input of a replica. Large values are indirect, so that inputs are small.
enum Input: Sendable {
  case message(Verified<Message>)
  /// A compact pre-prepare has turned out to be invalid when the host added its requests.
  indirect case invalid(Verified<Message>, MessageError)
  /// A timer is due: see `Replica.nextTimer`.
  case timer(Timer)
  /// The host's summary of the waiting requests has changed.
  case demand(Demand)
  /// The response to `.assemble`: the requests of the next block.
  case proposal([BlockEntry])
  /// The application's response to `.validate`.
  case response(Response)
  /// The response to `.execute`. If a checkpoint follows the block, `checkpointBytes` is the size
  /// of that checkpoint's changes.
  case executed(SequenceNumber, checkpointBytes: Int?)
  /// The state of a checkpoint is saved.
  indirect case saved(CheckpointRecord)
  /// The response to `.serve`: the pages of state that were read for a peer.
  indirect case served(ChunkTicket, [Page])
  /// The host has found further pages that the running state transfer has to fetch.
  case missing([Digest])
  /// The host has stored all pages of the state that is being transferred.
  case stored
  /// The response to `.install`.
  case installed(SequenceNumber, succeeded: Bool)
  /// A part of the replica's own state can't be read.
  case damaged
  /// The host has reset a damaged application to its initial state, so execution starts again from
  /// the first block. This happens only before the first stable checkpoint.
  case rewound
  /// A rewrite of the journal has ended.
  case rewritten
  /// The host is about to stop.
  case stopping
  indirect case notice(Notice)
}

/// A fact that the replica only stores. It has no effect until a later input.
enum Notice: Sendable {
  /// The nodes that may follow this replica.
  case followers([Member])
  /// The replicas that this one follows while it isn't a member.
  case sources([ReplicaID])
  case clockTolerance(Duration)
  /// Another key of this replica, for the epoch in which the members know it by that key.
  case key(Signer)
  /// A write to the journal has ended after this time.
  case synced(after: Micros)
  /// A rewrite of the journal has begun.
  case rewriting
  /// The application has a new state, so the reason for an empty block may have ended.
  case newState
}

/// The purpose of a timer. There is at most one timer for each.
package enum Timer: UInt8, CaseIterable, Sendable {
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
  /// The leader's turn, the limited time for which it may lead, is over.
  case turn
}

/// The host's summary of the requests that wait to be ordered at this replica. A leader uses it to
/// decide when to propose, and a backup to decide whether the leader is too slow.
struct Demand: Equatable, Sendable {
  var hasRequests = false
  /// The number of requests that could be proposed now.
  var ready = 0
  /// Whether the requests that the leader has proposed and not executed fill its lead: see
  /// `ExecutionPace`.
  var isAhead = false
  /// Whether this replica has forwarded a request to the leader that the leader hasn't proposed.
  var isOverdue = false
  /// Whether a block is due although it may be empty: see `EmptyBlocks`.
  var needsBlock = false
  /// The sequence up to which the leader proposes empty blocks without a pause, or zero. This
  /// quickly reaches a block that a change of the network or a rejoining member waits for.
  var lastEmptyBlock: SequenceNumber = 0
  /// An estimate of the time that the leader may need for its own work: the longest time that this
  /// replica took to admit an overdue request, to execute its last block, or to save its last
  /// checkpoint. It extends the view timeout.
  var validationTime: Micros = 0

  init() {}

  var awaitsLeader: Bool { isOverdue || needsBlock }

  var isNone: Bool { !hasRequests && ready == 0 && !isOverdue }
}

/// A peer's query for pages of a checkpoint's state.
struct ChunkTicket: Sendable {
  let sequence: SequenceNumber
  let query: StateQuery
  let replica: ReplicaID
  var isForFeed = false
}
