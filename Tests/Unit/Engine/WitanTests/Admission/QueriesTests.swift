import Testing

@testable import Witan

struct QueriesTests {
  private var cluster: ManualCluster
  private var count: UInt64 = 0

  init() throws {
    cluster = try ManualCluster()
    cluster.withhold(.query)
  }

  private mutating func ask(from connection: UInt64) throws {
    count += 1
    try cluster.ask(cluster.query(storeQuestion(1), number: count), at: 0, from: connection)
  }

  /// Answers the oldest question that the application has, and returns the connection that gets the answer.
  private mutating func answerOne() -> UInt64? {
    guard !cluster.withheld.isEmpty,
      let response = cluster.nodes[0].host.respond(to: cluster.withheld.removeFirst().question)
    else { return nil }
    cluster.handle(.response(response), at: 0)
    for case .answer(_, let connections) in cluster.nodes[0].latest { return connections.first }
    return nil
  }

  @Test mutating func `a query doesn't wait behind those of another address`() throws {
    for connection in UInt64(1)...500 {
      cluster.handle(.clientJoined(connection, address: 7), at: 0)
      try ask(from: connection)
    }
    let inProgress = cluster.withheld.count
    #expect((1...20).contains(inProgress))
    try ask(from: 1_000)
    #expect((0...inProgress).map { _ in answerOne() }.contains(1_000))
  }

  @Test mutating func `the queries of a closed connection are dropped`() throws {
    for _ in 0..<500 { try ask(from: 1) }
    let inProgress = cluster.withheld.count
    cluster.handle(.clientLeft(1), at: 0)
    cluster.answerWithheld()
    #expect(cluster.nodes[0].answers.count <= inProgress)
    #expect(cluster.nodes[0].host.engine.queries.count == 0)
  }

  @Test mutating func `an answer goes only to the connection that asked`() throws {
    for connection in UInt64(1)...2 { try cluster.ask(cluster.query([1]), at: 0, from: connection) }
    #expect([answerOne(), answerOne(), answerOne()] == [1, 2, nil])
  }
}
