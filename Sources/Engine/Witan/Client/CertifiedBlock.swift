/// Proof that a block was decided, which a single replica can give. It doesn't show that the
/// block's requests were executed: that takes a ``Receipt``.
///
/// Two valid certified blocks that differ at the same height prove that the network has forked. An
/// `Audit` of their certificates convicts the members who signed both.
package struct CertifiedBlock: Equatable, Sendable, Canonical {
  package let certificate: CommitCertificate
  package let header: BlockHeader
  /// The changes of members up to the block's epoch.
  package let lineage: [EpochChange]

  package init(_ decision: Decision, lineage: [EpochChange] = []) {
    certificate = decision.certificate
    header = decision.block.header
    self.lineage = lineage
  }

  package func encode(to writer: inout ByteWriter) {
    writer.write(ByteWriter.formatVersion)
    writer.write(certificate)
    writer.write(header)
    writer.write(lineage)
  }

  package init(from reader: inout ByteReader) throws(FormatError) {
    try reader.readVersion()
    certificate = try reader.read()
    header = try reader.read()
    lineage = try reader.readArray("epoch changes", limit: .max, minimumSize: 200)
  }
}
