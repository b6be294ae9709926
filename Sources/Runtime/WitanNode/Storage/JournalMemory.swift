import CWitanSystem
import Witan

/// The end of a journal, as this machine remembers it until it is switched off.
///
/// It reveals that an older copy of the journal has taken its place: the copy lacks this end. The
/// replica would forget its latest votes.
///
/// The file in `/dev/shm`, which is in main memory, is named after the network and the replica. Its
/// name has a random end, and only files of this user count: other users can neither plant nor
/// prevent one.
struct JournalMemory {
  private let path: String
  private let file: File?
  var ends = Journal.Ends<Digest>()

  /// Nil unless the record names the journal's owner.
  init?(of first: [UInt8]?) {
    guard let first, Journal.Owner.namesReplica(first) else { return nil }
    let prefix = "witan-\(SHA256.hash(first).hex.prefix(32))-"
    let names = ((try? File.names(in: "/dev/shm")) ?? []).filter { $0.hasPrefix(prefix) }
    let own = names.first { name in
      let status = witan_lstat("/dev/shm/\(name)")
      return status.isOwn && status.isRegular && status.mode == 0o600 && status.links == 1
    }
    path = "/dev/shm/\(own ?? prefix + String(UInt64.random(in: 0 ... .max), radix: 16))"
    file = try? File(
      path, WITAN_O_RDWR | WITAN_O_NOFOLLOW | (own == nil ? WITAN_O_CREAT | WITAN_O_EXCL : 0))
    guard let bytes = try? file?.contents(), bytes.count == 129 else { return }
    let all = (0..<4).compactMap { Digest(bytes: Array(bytes[32 * $0..<32 * $0 + 32])) }
    ends.present = all[..<2].filter { $0 != .zero }
    ends.missing = bytes[128] == 0 ? nil : all[2...].filter { $0 != .zero }
  }

  /// Stores the ends that the journal may have now.
  mutating func remember(
    _ present: [Digest], after records: some Sequence<[UInt8]> = [], isWhole: Bool = false
  ) {
    ends.record(
      present, after: records.lazy.compactMap { try? Journal.Record(decoding: $0) },
      isWhole: isWhole)
    var writer = ByteWriter()
    for pair in [ends.present, ends.missing ?? []] {
      for index in 0..<2 { writer.write(index < pair.count ? pair[index] : .zero) }
    }
    writer.write(ends.missing != nil)
    // A single call, which a killed process has either made or not.
    try? file?.write(writer.bytes, at: 0)
  }

  /// Deletes the file, as a power failure would.
  func forget() { witan_unlink(path) }
}
