import Foundation
import Synchronization
import Witan
import WitanCrypto
import WitanText

@testable import WitanNode
@testable import WitanSystem

/// A disk whose next write can fail or hang.
final class FaultyStorage: NodeStorage {
  let hangs = Atomic(false)
  let isFullForPages = Atomic(false)
  let fault = Mutex<(any Error)?>(nil)
  private let disk: DataFolder

  init(_ disk: DataFolder) { self.disk = disk }

  private func check() throws {
    while hangs.load(ordering: .relaxed) { usleep(10_000) }
    if let fault = fault.withLock({ $0 }) { throw fault }
  }

  func open() throws -> [[UInt8]]? { try disk.open() }

  func close() { disk.close() }

  func append(_ records: [[UInt8]]) throws -> Int {
    try check()
    return try disk.append(records)
  }

  func replaceJournal(with records: some Sequence<[UInt8]> & Sendable) throws -> Int {
    try check()
    return try disk.replaceJournal(with: records)
  }

  func archive(_ records: [[UInt8]], until end: Timestamp) throws {
    try disk.archive(records, until: end)
  }

  func page(_ digest: Digest) -> Page? { disk.page(digest) }

  func write(_ pages: [Page], deleting deleted: [Digest]) throws {
    if isFullForPages.load(ordering: .relaxed) { throw DiskFullError("the disk is full") }
    try disk.write(pages, deleting: deleted)
  }

  func digests(after digest: Digest, limit: Int) -> [Digest] {
    disk.digests(after: digest, limit: limit)
  }
}

/// Changes what a node receives or sends.
struct Tampering: Transport {
  let inner: any Transport
  var received: @Sendable (TransportEvent) -> TransportEvent = { $0 }
  var sent: @Sendable (OutgoingFrame) -> [OutgoingFrame] = { [$0] }

  func start(_ deliver: @escaping @Sendable ([TransportEvent]) -> Void) throws -> Address {
    try inner.start { deliver($0.map(received)) }
  }

  func send(_ frames: [OutgoingFrame]) { inner.send(frames.flatMap(sent)) }
  func admit(_ members: [Member]) { inner.admit(members) }
  func dismissFormerMembers() { inner.dismissFormerMembers() }
  func stop() { inner.stop() }
}
