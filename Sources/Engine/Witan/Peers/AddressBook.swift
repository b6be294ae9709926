/// The addresses of a network's members, as a value without I/O.
///
/// A node or client sends its ``question`` to any member, which answers with all records that it
/// has. Each record is signed by the member that it describes, so a Byzantine member can withhold
/// addresses, but not change them. The book keeps one record per member: the newest.
package struct AddressBook<Address: Hashable & Canonical>: Sendable {
  package typealias Record = SignedAddress<Address>

  package struct Message: Canonical {
    package let isQuestion: Bool
    package let records: [Record]

    package init(isQuestion: Bool, _ records: [Record]) {
      self.isQuestion = isQuestion
      self.records = records
    }

    package func encode(to writer: inout ByteWriter) {
      writer.write(Record.domain)
      writer.write(isQuestion)
      writer.write(records)
    }

    package init(from reader: inout ByteReader) throws(FormatError) {
      guard try reader.readUInt64() == Record.domain else { throw .invalid("addresses") }
      isQuestion = try reader.readFlag("question")
      records = try reader.readArray(
        "addresses", limit: isQuestion ? 1 : Membership.memberLimit,
        minimumSize: Record.overhead)
    }
  }

  private let network: Digest
  private let scheme: SignatureScheme
  private var members: [PublicKey]
  private var known: [PublicKey: Record] = [:]
  private var own: (record: Record, signer: Signer)?

  package init(network: Digest, members: [PublicKey], scheme: SignatureScheme = .ed25519) {
    self.network = network
    self.members = members
    self.scheme = scheme
  }

  /// The latest known address of another member.
  package subscript(key: PublicKey) -> Address? { known[key]?.address }

  /// The records of the other members, as far as they are known.
  package var records: [Record] { members.compactMap { known[$0] } }

  /// Whether a node should ask a member for addresses in this round of its periodic timer. It asks
  /// in every round while any member is missing, and otherwise in every 61st, to learn of members
  /// that have moved.
  package static func shouldAskForAddresses(inRound round: Int, isAnyMissing: Bool) -> Bool {
    isAnyMissing || round.isMultiple(of: 61)
  }

  /// Changes the members, and forgets the addresses of former ones.
  package mutating func setMembers(_ members: [PublicKey]) {
    self.members = members
    let present = Set(members)
    known = known.filter { present.contains($0.key) }
  }

  /// Signs this node's address. `sequence` should be higher than in earlier runs: use the time of
  /// day.
  package mutating func announce(_ address: Address, by signer: Signer, sequence: UInt64) {
    let record = Record(
      signedBy: signer, network: network, address: address, sequence: sequence)
    own = (record, signer)
  }

  /// A frame that asks for all addresses, and contains this node's.
  package var question: [UInt8] { Message(isQuestion: true, own.map { [$0.record] } ?? []).encoded }

  /// Whether a frame is meant for ``onFrame(_:)``. Such frames begin with `witan/1a`.
  package static func handles(_ frame: [UInt8]) -> Bool {
    frame.withUnsafeBytes { bytes in
      var reader = ByteReader(bytes)
      return (try? reader.readUInt64()) == Record.domain
    }
  }

  /// Stores the records of a frame. Returns the answer if it is a question.
  ///
  /// A frame costs at most one signature check per member, and processing stops at its first forged
  /// record.
  package mutating func onFrame(_ frame: [UInt8]) -> [UInt8]? {
    guard let message = try? Message(decoding: frame) else { return nil }
    var unseen = Set(members)
    for record in message.records where unseen.remove(record.subject) != nil && isNew(record) {
      guard record.isAuthentic(scheme, network: network) else { return nil }
      if let own, own.record.subject == record.subject {
        // A peer has a record of this node with a higher number than the present one, because the
        // clock was ahead before a restart. Sign the address again with a still higher number, or
        // peers would keep the old record.
        announce(own.record.address, by: own.signer, sequence: min(record.sequence, .max - 1) + 1)
      } else {
        known[record.subject] = record
      }
    }
    return message.isQuestion ? Message(isQuestion: false, members.compactMap(record)).encoded : nil
  }

  private func record(of key: PublicKey) -> Record? {
    key == own?.record.subject ? own?.record : known[key]
  }

  private func isNew(_ record: Record) -> Bool {
    self.record(of: record.subject).map { record.sequence > $0.sequence } ?? true
  }
}
