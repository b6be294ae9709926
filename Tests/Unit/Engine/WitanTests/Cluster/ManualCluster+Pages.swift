import WitanCrypto

@testable import Witan

/// Pages in memory that remember what was deleted, for restarts from earlier records.
struct RecordedPages: PageStore {
  var present = MemoryPages()
  private var deleted: [Page] = []

  func page(_ digest: Digest) -> Page? { present.page(digest) }

  mutating func write(_ pages: [Page], deleting digests: [Digest]) {
    deleted += digests.compactMap(present.page)
    present.write(pages, deleting: digests)
  }

  func digests(after digest: Digest, limit: Int) -> [Digest] {
    present.digests(after: digest, limit: limit)
  }

  mutating func undelete() { present.write(deleted, deleting: []) }
}

extension ManualCluster {
  /// Performs a node's job, and returns the event that reports it.
  mutating func work(at index: Int) -> HostEvent? {
    nodes[index].job.take().flatMap { try? nodes[index].worker.perform($0) }.map { .worked($0) }
  }

  /// Completes the job that is under way.
  mutating func finishJob(at index: Int) {
    if let event = work(at: index) { handle(event, at: index) }
  }

  /// The digests of the pages on a node's disk.
  func pages(of index: Int) -> Set<Digest> { Set(nodes[index].worker.store.present.digests()) }

  /// Removes pages from a node's disk, or overwrites them, without its host's knowledge.
  mutating func damage(_ digests: some Sequence<Digest>, of index: Int, with page: Page? = nil) {
    for digest in digests { nodes[index].worker.store.present.pages[digest] = page }
    nodes[index].host.read(from: nodes[index].worker.pages)
  }

  /// The digests of the pages that some nodes sent in chunks.
  func pagesSent(by senders: [Int]) -> [Digest] {
    senders.flatMap { nodes[$0].sent }.flatMap { message -> [Digest] in
      if case .chunk(let chunk) = message { chunk.body.pages.map(\.digest) } else { [] }
    }
  }
}
