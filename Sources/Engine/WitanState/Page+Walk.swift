import WitanCrypto

extension Page {
  /// Goes through the pages under some roots in the order of their keys, each before its children.
  ///
  /// `read` gets each page's digest, and whether that page may have links. It returns the page, or
  /// nil to skip the pages below it. A long value that several rows share is visited once.
  package static func walk(
    from roots: [Digest], _ read: (_ digest: Digest, _ hasLinks: Bool) throws -> Page?
  ) rethrows {
    var ahead = roots.reversed().filter { $0 != .zero }.map { (digest: $0, hasLinks: true) }
    var values: Set<Digest> = []
    while let (digest, hasLinks) = ahead.popLast() {
      for link in try read(digest, hasLinks)?.links.reversed() ?? []
      where link.height != valueHeight || values.insert(link.digest).inserted {
        ahead.append((link.digest, link.hasLinks))
      }
    }
  }
}

extension PageSource {
  /// Calls `body` with each page under some roots. Throws if a page is missing or damaged.
  package func forEachPage(under roots: [Digest], _ body: (Page) throws -> Void) throws {
    try Page.walk(from: roots) { digest, _ in
      guard let page = page(digest), page.digest == digest else { throw StateError.missing(digest) }
      try body(page)
      return page
    }
  }
}
