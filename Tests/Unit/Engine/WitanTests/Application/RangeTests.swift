import Testing

@testable import Witan

private struct Book: Codable {
  var room: String?
  var year: Int

  var place: Pair<String, Int>? { room.map { Pair($0, -year) } }
}

private struct Library: ReplicatedApplication {
  static let books = Table<String, Book>("books", .public)
    .indexed(by: \.place, "place").indexed(by: \.year, "year")
  static let settings = Settings(name: "library", tables: [books])

  func apply(_ command: Done, in tx: inout Transaction) -> Done { Done() }
}

/// The ways to name some of a table's rows.
struct RangeTests {
  private let books = Library.books

  private func titles(_ rows: Rows<String, Book>) throws -> [String] {
    var state = try Deployment(Library()).state
    var titles: [String] = []
    _ = try Library().transact(on: &state) { tx in
      try tx.set(books["a"], to: Book(room: "attic", year: 1))
      try tx.set(books["ab"], to: Book(room: "attic", year: 2))
      try tx.set(books["b"], to: Book(room: "attics", year: 2))
      try tx.set(books["ba"], to: Book(room: nil, year: 3))
      titles = try tx[rows, limit: 9].map(\.key)
    }
    return titles
  }

  @Test func `a prefix selects texts, and the first part of a pair only equal ones`() throws {
    #expect(try titles(books[prefix: "a"]) == ["a", "ab"])
    #expect(try titles(books[prefix: ""]) == ["a", "ab", "b", "ba"])
    #expect(try titles(books[by: \.place, first: "attic"]) == ["ab", "a"])
  }

  @Test func `a cursor that was stored continues its range`() throws {
    let cursor = books.all.cursor(of: ("ab", Book(room: nil, year: 2)))
    let stored: RowCursor = try CBOR.decode(from: CBOR.encode(cursor))
    #expect(try titles(books.all.after(stored)) == ["b", "ba"])
  }

  @Test func `a policy learns the value that a reader looks up, and only from that index`() {
    #expect(books[where: \.year, is: 2].range.value(of: \.year, in: books) == 2)
    #expect(books.all.range.value(of: \.year, in: books) == nil)
  }
}
