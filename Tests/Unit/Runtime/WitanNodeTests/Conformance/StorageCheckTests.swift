// Only Linux lets a test observe the syncs of libraries.
#if os(Linux)
  import Foundation
  import Testing
  import Witan
  import WitanNode
  import WitanPropertyKit
  import WitanTestSupport

  /// Writes each file anew, and renames it.
  private struct PlainStorage: NodeStorage {
    enum Mistake: String, CaseIterable {
      case missingSync = "missing sync"
      case lostRename = "lost rename"
      case reorderedWrite = "reordered write"
    }

    let folder: String
    var mistake: Mistake?

    private func sync(_ path: String) {
      let file = Glibc.open(path, O_RDONLY)
      fsync(file)
      Glibc.close(file)
    }

    private func write(_ bytes: [UInt8], to name: String) throws {
      let (new, path) = ("\(folder)/new", "\(folder)/\(name)")
      let file = creat(new, 0o600)
      defer { Glibc.close(file) }
      try FileHandle(fileDescriptor: file).write(contentsOf: bytes)
      if mistake == nil || mistake == .lostRename { sync(new) }
      rename(new, path)
      if mistake == .reorderedWrite { sync(path) }
      if mistake != .lostRename { sync(folder) }
    }

    func open() -> [[UInt8]]? {
      (try? String(contentsOfFile: "\(folder)/journal", encoding: .utf8))?.components(
        separatedBy: ","
      )
      .dropLast().map { Array(Data(base64Encoded: $0) ?? Data()) }
    }

    func replaceJournal(with records: some Sequence<[UInt8]> & Sendable) throws -> Int {
      let bytes = Array(records.map { Data($0).base64EncodedString() + "," }.joined().utf8)
      try write(bytes, to: "journal")
      return bytes.count
    }

    func append(_ records: [[UInt8]]) throws -> Int {
      try replaceJournal(with: (open() ?? []) + records)
    }

    func page(_ digest: Digest) -> Page? {
      FileManager.default.contents(atPath: "\(folder)/\(digest.hex)").flatMap { Page(Array($0)) }
    }

    func write(_ pages: [Page], deleting deleted: [Digest]) throws {
      for page in pages { try write(page.bytes, to: page.digest.hex) }
      for digest in deleted { unlink("\(folder)/\(digest.hex)") }
      if mistake != .lostRename { sync(folder) }
    }

    func digests(after digest: Digest, limit: Int) -> [Digest] {
      let names = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
      return Array(
        names.compactMap { Digest(hex: $0) }.filter { $0 > digest }.sorted().prefix(limit))
    }

    func archive(_ records: [[UInt8]], until end: Timestamp) {}
    func close() {}
  }

  @Suite(.cases(16), .property { $0.isSaving = false }) struct StorageCheckTests {
    @Test func `a data folder conforms`() async { await checkStorage { DataFolder($0) } }

    @Test func `plain files conform`() async { await checkStorage { PlainStorage(folder: $0) } }

    @Test(arguments: PlainStorage.Mistake.allCases)
    private func `a mistake is named`(_ mistake: PlainStorage.Mistake) async {
      let text = await issues { await checkStorage { PlainStorage(folder: $0, mistake: mistake) } }
      #expect(text.contains("\(mistake.rawValue): if the power fails"))
    }
  }
#endif
