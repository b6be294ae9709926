import Witan
import WitanSystem
import WitanText

/// The signed addresses that a node has learned. Without them, members that have moved might not
/// find each other again after a restart of all.
final class AddressFile {
  private let folder: String
  private let system: any FileSystem = RealFileSystem()
  private let writer: WorkerPool
  private var saved: [SignedAddress<Address>] = []

  init(in folder: String) throws(WitanError) {
    self.folder = folder
    writer = try WorkerPool(named: "witan-addresses", threads: 1)
  }

  /// An answer for an `AddressBook`, which ignores a damaged one.
  func read() -> [UInt8] {
    let frame = system.contents(of: "\(folder)/addresses", limit: 1 << 24) ?? []
    saved = (try? AddressBook<Address>.Message(decoding: frame).records) ?? []
    return frame
  }

  /// Writes the records in the background, if any of them is new.
  func save(_ records: [SignedAddress<Address>]) {
    guard !Set(saved).isSuperset(of: records) else { return }
    saved = records
    let frame = AddressBook<Address>.Message(isQuestion: false, records).encoded
    writer.submit { [folder, system] in
      // A full disk is reported by the journal.
      try? system.replace("addresses", in: folder) { try $0.write(frame, at: 0) }
    }
  }

  func close() { writer.finish() }
}
