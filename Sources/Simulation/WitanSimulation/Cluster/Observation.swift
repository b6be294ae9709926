import Witan
import WitanEvents

/// Something that happened in a simulation, with its time and node.
public struct Observation: Sendable {
  /// The kinds of observation. Cases with large payloads are `indirect` to keep the enum small,
  /// because an observation may be created for every message.
  public enum Event: Sendable {
    /// A machine sent a message to one replica or to all others.
    case sent(Message, to: ReplicaID?)
    /// A running machine received a message.
    case delivered(Message, from: Int)
    /// A message to a machine was lost.
    case lost(Message, from: Int)
    /// The application validated a block.
    indirect case validated(Block, Verdict)
    /// The application executed a decided block.
    indirect case executed(Execution)
    /// A block is about to be executed on a state with these members, parameters and approvals.
    /// `sessionFloor` is the earliest expiry with which a request can run without a session.
    indirect case governed(Governance, sessionFloor: SequenceNumber, before: SequenceNumber)
    /// The application reached a checkpoint.
    indirect case reached(SequenceNumber, root: Digest)
    /// The application installed a state from other members.
    indirect case installed(CheckpointSummary)
    /// A replica's report.
    case report(Report)
    /// A machine has evidence that a replica voted for a block with false claims.
    indirect case denounced(Denunciation)
    /// A machine started; `life` counts its restarts.
    case started(life: UInt32)
    /// A machine runs a program with a bug from now on.
    case flawed
    /// A machine crashed.
    case died
    /// A write waits, because the machine's disk is full.
    case diskFull
    /// A machine couldn't be restarted.
    case unfit(Unfitness)
    /// A machine broke a rule, for example one of the specification, or its journal or state is
    /// inconsistent. The text describes the violation. The height is zero if it concerns no block.
    indirect case lapsed(String, kind: Violation.Kind = .contradiction, height: SequenceNumber = 0)
    /// A machine was suspended.
    case paused
    /// A machine was resumed.
    case resumed
    /// A machine's application was restored from its disk, or from the genesis.
    indirect case restored(SequenceNumber, root: Digest)
    /// A replica replied to a client.
    indirect case replied(Reply)
    /// A replica answered a client's read.
    indirect case answered(Answer)
    /// A client's user makes a call.
    indirect case called(ClientCall, tag: UInt64)
    /// A client was restarted, and remembers nothing.
    case clientRestarted
    /// A client sent a request to the replicas.
    case asked(Request)
    /// A client sent a query.
    indirect case queried(Query)
    /// A client received a reply or an answer from a machine.
    indirect case gotReply(Reply, from: Int)
    indirect case gotAnswer(Answer, from: Int)
    /// A client's request or read finished.
    indirect case finished(FinishedCall)
    /// A client shows a receipt to a third party. With `isForged`, the client has assembled the
    /// receipt dishonestly.
    indirect case presented(Receipt, isForged: Bool, from: TrustedCheckpoint? = nil)
    /// The fault with this index in the cluster's plan began or ended.
    case planned(Int, begins: Bool)
    /// A running machine received a client's request.
    case requested(Request)
    /// A replica's timer of this kind fired.
    case fired(String)
    /// A replica's gauges changed: its number of pending requests, or the view that it is waiting
    /// to enter.
    case stands(ReplicaGauges)
    /// The events that the application's workload recorded for a block. Only the first correct
    /// machine that executes the block reports them.
    indirect case accounted([WitanEvents.Event])
    /// The network's partition changed. The array gives, for each machine, the number of the group
    /// of connected machines that it belongs to.
    indirect case parted([Int])
    /// A machine's adversary deviated from the protocol.
    case misbehaved(ByzantineAct)
    /// A batch of recorded events.
    case written([WitanEvents.Event])
  }

  /// The reason why a machine can't be restarted with its disk.
  public enum Unfitness: Equatable, Sendable {
    /// The journal is damaged. The machine starts without it.
    case journalDamaged
    /// The journal is intact, but a record is unreadable.
    case journalUnreadable
    /// The journal is lost, and the genesis or checkpoint from which the machine would start is, by
    /// its clock, too old to be trusted.
    case outdatedStart
    /// The network has moved on to a revision of the application that the machine's program lacks.
    case outdatedProgram
    /// The journal is another replica's.
    case foreignJournal
  }

  public let time: Micros
  /// The number of the machine or client that was observed. Clients are numbered after machines.
  public let node: Int
  public let event: Event

  /// The recorded events, if this observation delivers a batch of them; otherwise nil.
  public var batch: [WitanEvents.Event]? {
    if case .written(let batch) = event { batch } else { nil }
  }
}

/// A set of kinds of observation.
package struct Watch: OptionSet, Sendable {
  package let rawValue: UInt8

  package init(rawValue: UInt8) { self.rawValue = rawValue }

  /// Whether all of `others` are included. This replaces the default implementation of `OptionSet`,
  /// which takes five calls, because it runs several times for each simulated event.
  package func contains(_ others: Watch) -> Bool { rawValue & others.rawValue == others.rawValue }
  /// The replicas' reports, and faults of machines.
  package static let reports = Watch(rawValue: 1)
  /// What happens between a host and its application: blocks that are validated and executed, and
  /// states that are checkpointed, installed or restored.
  package static let seam = Watch(rawValue: 2)
  /// The messages that replicas send.
  package static let messages = Watch(rawValue: 4)
  /// The messages that arrive or are lost.
  package static let deliveries = Watch(rawValue: 8)
  /// The clients' requests and their results.
  package static let clients = Watch(rawValue: 16)
  /// Metrics: pending requests, the application's events, and connected machines.
  package static let figures = Watch(rawValue: 32)

  /// The kinds that are observed only for the record. Nothing in the simulation reacts to them, so
  /// a run needn't process them after every event.
  static let records: Watch = [.deliveries, .figures]
}
