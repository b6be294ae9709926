import CWitanSystem
import Witan
import WitanText

/// A file to which records are appended, and in which a write that a crash interrupted can be told
/// from damage.
///
/// ```
/// file    header  header  batch  batch  …  zeros
/// batch   length in bytes (8), then each record after its own length (4), then zeros
/// sector  496 bytes of content, 16 bytes of checksum
/// ```
///
/// A batch is synced before the next one is written, and starts at a new sector. The space after
/// the last batch is filled with zeros in advance, and the file's size is synced. So a power failure
/// during a write leaves sectors that are complete, and sectors of zeros; it never leaves anything
/// else, since disks write a sector as a whole. Such a batch was never reported as written, and is
/// dropped. All other errors are damage.
///
/// Each checksum also covers all earlier batches and the sector's number, so that no old or moved
/// sector fits.
final class RecordFile {
  private static let sector = 512
  private static let content = 496
  private static let signature = Array("witan records 1\n".utf8)
  /// The number of bytes by which a file grows, unless a test chooses less.
  static let usualStep = 1 << 20

  private let file: any OpenFile
  /// The file grows by a multiple of this many bytes.
  private let step: Int
  /// Covers everything up to the last batch.
  private(set) var chain = Digest.zero
  private(set) var size = 0
  private var reserved = 0

  /// Starts an empty file with these records.
  init(
    _ file: any OpenFile, with records: some Sequence<[UInt8]> & Sendable, step: Int = usualStep
  ) throws {
    self.file = file
    self.step = step
    // The header exists twice: a single flipped bit doesn't hide what the file is.
    let header = Self.signature + [UInt8](repeating: 0, count: Self.content - Self.signature.count)
    let sectors = seal(header) + seal(header, at: 1)
    try reserve(sectors.count)
    try file.write(sectors, at: 0)
    size = sectors.count
    var batch: [[UInt8]] = []
    var bytes: Int = 0
    for record in records {
      if bytes >= 8 * step {
        try write(batch)
        batch = []
        bytes = 0
      }
      batch.append(record)
      bytes += record.count
    }
    try write(batch)
  }

  /// Opens a file, and passes its records to `take`, with the chain after their batch.
  init(
    reading file: any OpenFile, isReadOnly: Bool = false, step: Int = usualStep,
    _ take: ([[UInt8]], Digest) -> Void
  ) throws {
    self.file = file
    self.step = step
    let bytes = try file.contents()
    reserved = bytes.count
    guard bytes.count >= 2 * Self.sector, bytes.count.isMultiple(of: Self.sector) else {
      throw damage(at: 0)
    }
    guard let header = content(of: 0, in: bytes) ?? content(of: 1, in: bytes) else {
      throw damage(at: 0)
    }
    guard header.starts(with: Self.signature) else {
      throw WitanError.environment(
        "\(file.path.quotedPath) has an unknown format",
        remedy: "run the version of Witan that wrote it, or a later one")
    }
    size = 2 * Self.sector
    while let batch = try nextBatch(in: bytes) {
      var records: [[UInt8]] = []
      var index = 0
      while index + 4 <= batch.count {
        let length = batch.withUnsafeBytes {
          Int(UInt32(littleEndian: $0.loadUnaligned(fromByteOffset: index, as: UInt32.self)))
        }
        guard index + 4 + length <= batch.count else { throw damage(at: size / Self.sector) }
        records.append(Array(batch[index + 4..<index + 4 + length]))
        index += 4 + length
      }
      take(records, chain)
    }
    // What an interrupted write left would look like damage behind a shorter batch.
    if !isReadOnly, !isBlank(bytes[size...]) {
      try file.write([UInt8](repeating: 0, count: bytes.count - size), at: size)
    }
    // The last process may have ended between a write and its sync.
    if !isReadOnly { try file.sync() }
  }

  private func damage(at sector: Int) -> WitanError {
    var damage = WitanError(
      "\(file.path.quotedPath) is damaged at byte \(sector * Self.sector)",
      remedy: "check the disk; the replica can join again without it")
    damage.cause = .damage
    return damage
  }

  func closeInBackground() { file.closeInBackground() }

  // MARK: Writing

  /// Appends records, and syncs them.
  func append(_ records: [[UInt8]]) throws {
    // The new size must be durable before the batch is written. Otherwise the batch's first sectors
    // could reach the disk alone, and the file would look like a copy that was cut off.
    let end = size + Self.sectorCount(of: records) * Self.sector
    if end > reserved {
      try reserve(end)
      try file.sync()
    }
    try write(records)
    try file.sync()
  }

  private static func length(of records: [[UInt8]]) -> Int {
    records.reduce(0) { $0 + 4 + $1.count }
  }

  private static func sectorCount(of records: [[UInt8]]) -> Int {
    (8 + length(of: records) + content - 1) / content
  }

  /// Writes one batch. It may have many blocks, and is therefore never copied as a whole.
  private func write(_ records: [[UInt8]]) throws {
    let length = Self.length(of: records)
    let count = Self.sectorCount(of: records)
    try reserve(size + count * Self.sector)
    var content = UInt64(length).encoded
    content.reserveCapacity(min(count * Self.content, 2 * step))
    var end = size
    var checksums = chain.bytes
    func writeFullSectors() throws {
      let sectors = seal(content, at: end / Self.sector)
      try file.write(sectors, at: end)
      content.removeFirst(sectors.count / Self.sector * Self.content)
      checksums += Self.checksums(in: sectors[...])
      end += sectors.count
    }
    for record in records {
      content += UInt32(record.count).encoded
      content += record
      if content.count >= step { try writeFullSectors() }
    }
    content += repeatElement(0, count: count * Self.content - 8 - length)
    try writeFullSectors()
    size = end
    chain = SHA256.hash(checksums)
  }

  /// Makes sure that there is space up to an offset. Fails before anything is written if the disk
  /// is full.
  private func reserve(_ end: Int) throws {
    guard end > reserved else { return }
    let target = (end + step - 1) / step * step
    try file.reserve(reserved..<target)
    // Written space is faster to sync than space that was only reserved. Large batches would gain
    // nothing from it.
    if end - size < step / 32 {
      try file.write([UInt8](repeating: 0, count: target - end), at: end)
    }
    reserved = target
  }

  /// Splits content into sectors, and adds the checksums. Leaves out a rest that fills none.
  private func seal(_ content: [UInt8], at first: Int = 0) -> [UInt8] {
    var sectors: [UInt8] = []
    sectors.reserveCapacity(content.count / Self.content * Self.sector)
    var number = first
    for index in stride(from: 0, through: content.count - Self.content, by: Self.content) {
      content.withUnsafeBytes { bytes in
        let part = UnsafeRawBufferPointer(rebasing: bytes[index..<index + Self.content])
        sectors.append(contentsOf: part)
        Poly1305.appendTag(of: part, key: checksumKey(at: number), to: &sectors)
      }
      number += 1
    }
    return sectors
  }

  private func checksumKey(at number: Int) -> Digest {
    var hash = SHA256()
    hash.update(chain)
    withUnsafeBytes(of: UInt64(number).littleEndian) { hash.update($0) }
    return hash.finish()
  }

  /// The chain after a batch is the digest of the previous one, and of these.
  private static func checksums(in sectors: ArraySlice<UInt8>) -> [UInt8] {
    stride(from: sectors.startIndex + sector, through: sectors.endIndex, by: sector)
      .reduce(into: []) { $0 += sectors[$1 - Poly1305.tagSize..<$1] }
  }

  // MARK: Reading

  /// A sector's content, or nil if its checksum is wrong.
  private func content(of number: Int, in bytes: [UInt8]) -> ArraySlice<UInt8>? {
    let start = number * Self.sector
    let isValid = bytes.withUnsafeBytes { bytes in
      Poly1305.verifies(
        .init(rebasing: bytes[start..<start + Self.sector]), key: checksumKey(at: number))
    }
    return isValid ? bytes[start..<start + Self.content] : nil
  }

  private func isBlank(_ bytes: ArraySlice<UInt8>) -> Bool {
    bytes.withUnsafeBytes { bytes in
      guard let start = bytes.baseAddress else { return true }
      return witan_is_zero(start, bytes.count)
    }
  }

  /// Throws unless the batch at `size` was interrupted: then each sector from there on is blank or
  /// belongs to it. If the batch had been synced, others with a later chain could follow.
  private func checkInterruption(in bytes: [UInt8]) throws {
    guard !isBlank(bytes[size...]) else { return }
    for number in size / Self.sector..<bytes.count / Self.sector {
      let start = number * Self.sector
      // A written sector has a checksum, so that one with a few flipped bits was blank.
      guard
        isBlank(bytes[start..<start + Self.sector]) || content(of: number, in: bytes) != nil
          || bytes[start..<start + Self.sector].count(where: { $0 != 0 }) <= 2
      else { throw damage(at: number) }
    }
  }

  /// The next batch, or nil after the last one.
  private func nextBatch(in bytes: [UInt8]) throws -> [UInt8]? {
    guard size < bytes.count else { return nil }
    let first = size / Self.sector
    guard let start = content(of: first, in: bytes) else {
      try checkInterruption(in: bytes)
      return nil
    }
    let length = start.withUnsafeBytes {
      UInt64(littleEndian: $0.loadUnaligned(as: UInt64.self))
    }
    guard length <= UInt64(bytes.count - size) else { throw damage(at: first) }
    let end = size + (8 + Int(length) + Self.content - 1) / Self.content * Self.sector
    guard end <= bytes.count else { throw damage(at: first) }
    var batch = Array(start)
    for number in first + 1..<end / Self.sector {
      guard let content = content(of: number, in: bytes) else {
        try checkInterruption(in: bytes)
        return nil
      }
      batch += content
    }
    chain = SHA256.hash(chain.bytes + Self.checksums(in: bytes[size..<end]))
    size = end
    return Array(batch[8..<8 + Int(length)])
  }
}
