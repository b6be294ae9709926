import WitanCrypto

@testable import Witan

extension ManualCluster {

  /// Completes the job that is under way.
  mutating func finishJob(at index: Int) {
    guard let job = nodes[index].job.take() else { return }
    nodes[index].latest = []
    nodes[index].complete(job, at: moment)
    perform(at: index)
  }

  /// The digests of the pages on a node's disk.
  func pages(of index: Int) -> Set<Digest> { Set(nodes[index].disk.worker.store.digests()) }

  /// Removes pages from a node's disk, or overwrites them, without its host's knowledge.
  mutating func damage(_ digests: some Sequence<Digest>, of index: Int, with page: Page? = nil) {
    for digest in digests { nodes[index].disk.worker.store.pages[digest] = page }
    nodes[index].host.replacePageSource(with: nodes[index].disk.worker.pages)
  }

  /// The digests of the pages that some nodes sent in chunks.
  func pagesSent(by senders: [Int]) -> [Digest] {
    senders.flatMap { nodes[$0].sent }.flatMap { message -> [Digest] in
      if case .chunk(let chunk) = message { chunk.body.pages.map(\.digest) } else { [] }
    }
  }
}

extension ManualCluster.Node {
  mutating func undeletePages() {
    for earlier in earlierPages { disk.worker.store.pages.merge(earlier.pages) { own, _ in own } }
  }
}
