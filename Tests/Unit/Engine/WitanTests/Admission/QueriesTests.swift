import Testing

@testable import Witan

struct QueriesTests {
  private let network: Network
  private var queries = Queries()
  private var count: UInt64 = 0

  init() throws { network = try Network(4) }

  private mutating func open(_ connection: UInt64, at now: Micros) -> QueryTicket? {
    count += 1
    return queries.open(network.query(count.encoded), from: connection, on: .executed, at: now)
  }

  @Test("A connection gets half of the remaining room")
  mutating func shares() {
    var taken = 0
    while open(1, at: 1) != nil { taken += 1 }
    #expect(taken == Queries.limit / 2)
    taken = 0
    while open(2, at: 1) != nil { taken += 1 }
    #expect(taken == Queries.limit / 4)
    #expect(open(3, at: 1) != nil)
  }

  @Test("An answered query gives its room back after a fixed span")
  mutating func spans() {
    for _ in 0..<Queries.limit / 2 {
      guard let ticket = open(1, at: 1) else { break }
      #expect(queries.close(ticket) != nil)
    }
    #expect(open(1, at: 2) == nil)
    #expect(open(1, at: 2 + Queries.span) != nil)
  }

  @Test("An unanswered query keeps its room")
  mutating func unanswered() {
    var tickets: [QueryTicket] = []
    while let ticket = open(1, at: 1) { tickets.append(ticket) }
    #expect(open(1, at: .seconds(60)) == nil)
    #expect(open(2, at: .seconds(60)) != nil)
    for ticket in tickets { #expect(queries.close(ticket) != nil) }
    #expect(open(1, at: .seconds(120)) != nil)
  }

  @Test("Each query is answered once, even if two have the same number")
  mutating func tickets() throws {
    let tickets = [open(1, at: 1), open(1, at: 1)].compactMap { $0 }
    #expect(Set(tickets).count == 2)
    #expect(queries.close(tickets[0]) != nil)
    #expect(queries.close(tickets[0]) == nil)
    let opened = open(1, at: 1)
    let third = try #require(opened)
    #expect(queries.close(tickets[0]) == nil)
    #expect(queries.close(tickets[1]) != nil)
    #expect(queries.close(third) != nil)
  }

  @Test("An answer goes only to the connection that asked")
  func connections() throws {
    var cluster = try ManualCluster()
    cluster.withhold(.query)
    for connection in UInt64(1)...2 { try cluster.ask(cluster.query([1]), at: 0, from: connection) }
    cluster.withheld.removeLast()
    cluster.answerWithheld()
    let receivers = cluster.nodes[0].latest.compactMap {
      if case .answer(_, let connections) = $0 { connections } else { nil }
    }
    #expect(receivers == [[1]])
  }
}
