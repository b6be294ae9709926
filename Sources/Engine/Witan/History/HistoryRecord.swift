// Start here. This folder is a network's history: the blocks that nodes have executed, kept so that
// an auditor can verify them and a developer can execute them again. It does no I/O, and adds nothing
// to the protocol. The PBFT papers discard blocks at each stable checkpoint.
//
// Read the other files in this order:
//
// 1. Writing: `HistoryBacklog` (what a node appends, and what its journal must keep meanwhile).
// 2. Checking the order: `HistoryChain` (merges the files of several nodes, and trusts none),
//    `HistoryFile` (one of those files) and `HistoryStart` (the state of a backup).
// 3. Executing: `Replay` (executes blocks as a replica does), `HistoryEntry` (what a block did),
//    `HistoryVerifier` (joins the chain and the replay) and `HistoryReport` (its conclusion).
// 4. Trying the next revision: `Rehearsal` (the result), `HistoryVerifier+Rehearsing` (the work) and
//    `ExpectedDifferences` (what the developer exempts).

/// An item in a file of history. Blocks are in ascending order. Each other record follows the block
/// that it is about, although further blocks may lie in between.
package enum HistoryRecord: Equatable, Sendable {
  /// The first record of each file, with the point that the node's earlier files had reached.
  case header(network: Digest, HistoryPosition)
  case block(Decision)
  case checkpoint(CheckpointCertificate)
  /// It comes before the first block of the new epoch.
  case epoch(EpochChange)
  /// The node lacks the blocks after its previous one, up to this one.
  case gap(upTo: SequenceNumber)

  package var decision: Decision? { if case .block(let decision) = self { decision } else { nil } }

  /// The block that the record is about.
  package var sequence: SequenceNumber {
    switch self {
    case .header(_, let position): position.block
    case .block(let decision): decision.sequence
    case .checkpoint(let certificate): certificate.sequence
    case .epoch(let change): change.certificate.sequence
    case .gap(let last): last
    }
  }
}

/// The last block, checkpoint and epoch of a node's history.
package struct HistoryPosition: Equatable, Sendable {
  package var block: SequenceNumber
  var checkpoint: SequenceNumber
  var epoch: Epoch
}

extension HistoryPosition: Canonical {
  /// The position before a network's first block.
  package init(startOf genesis: Genesis) {
    self.init(
      block: genesis.firstHeight, checkpoint: genesis.firstHeight, epoch: genesis.firstEpoch)
  }

  package mutating func advance(by record: HistoryRecord) {
    switch record {
    case .header(_, let position): self = position
    case .block, .gap: block = record.sequence
    case .checkpoint: checkpoint = record.sequence
    case .epoch(let change): epoch = change.certificate.summary.epoch
    }
  }

  package func encode(to writer: inout ByteWriter) {
    writer.write(block)
    writer.write(checkpoint)
    writer.write(epoch)
  }

  package init(from reader: inout ByteReader) throws(FormatError) {
    try self.init(block: reader.read(), checkpoint: reader.read(), epoch: reader.read())
  }
}

extension HistoryRecord: Canonical {
  package func encode(to writer: inout ByteWriter) {
    writer.write(ByteWriter.formatVersion)
    switch self {
    case .header(let network, let position):
      writer.write(tag: 0, network)
      writer.write(position)
    case .block(let decision): writer.write(tag: 1, decision)
    case .checkpoint(let certificate): writer.write(tag: 2, certificate)
    case .epoch(let change): writer.write(tag: 3, change)
    case .gap(let last): writer.write(tag: 4, last)
    }
  }

  package init(from reader: inout ByteReader) throws(FormatError) {
    try reader.readVersion()
    switch try reader.readUInt8() {
    case 0: self = .header(network: try reader.read(), try reader.read())
    case 1: self = .block(try reader.read())
    case 2: self = .checkpoint(try reader.read())
    case 3: self = .epoch(try reader.read())
    case 4: self = .gap(upTo: try reader.read())
    case let tag: throw .unknownTag(tag, of: "record of a history")
    }
  }
}
