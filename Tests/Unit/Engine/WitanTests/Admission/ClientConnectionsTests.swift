import Testing
import WitanCrypto

@testable import Witan

struct ClientConnectionsTests {
  private let requests = (0..<UInt64(300)).map { SHA256.hash($0.encoded) }

  @Test func `replays can't take a reply away, and get no other`() {
    var clients = ClientConnections()
    for connection in UInt64(1)...100 {
      clients.open(connection)
      clients.add(requests[0], from: connection)
    }
    #expect(clients.takeReceivers(for: requests[1]) == [])
    #expect(clients.takeReceivers(for: requests[0]) == Array(1...100))
    #expect(clients.takeReceivers(for: requests[0]) == [])
  }

  @Test func `answered requests don't displace one that waits`() {
    var clients = ClientConnections()
    clients.open(1)
    clients.add(requests[0], from: 1)
    for request in requests.dropFirst() {
      clients.add(request, from: 1)
      #expect(clients.takeReceivers(for: request) == [1])
    }
    #expect(clients.takeReceivers(for: requests[0]) == [1])
  }

  @Test func `an address's connections share a bounded number of requests`() {
    var clients = ClientConnections()
    for connection in UInt64(1)...200 {
      clients.open(connection, on: 1)
      for request in requests { clients.add(request, from: connection) }
    }
    #expect(requests.flatMap(clients.receivers).count == AdmissionLimits.requests)
    clients.open(500, on: 2)
    for request in requests.prefix(64) { clients.add(request, from: 500) }
    #expect(requests.prefix(64).allSatisfy { clients.takeReceivers(for: $0).contains(500) })
    for connection in UInt64(1)...200 { clients.remove(connection) }
    #expect(clients.awaitedReplies == 0)
  }

  @Test func `a connection gets no replies after its end`() {
    var clients = ClientConnections()
    func served() -> [Digest] {
      var copy = clients
      return requests.filter { copy.takeReceivers(for: $0) == [1] }
    }
    clients.open(1)
    for request in requests { clients.add(request, from: 1) }
    #expect(served() == requests)
    clients.remove(1)
    clients.add(requests[0], from: 1)
    #expect(served().isEmpty)
  }

  // A request stays unanswered if it has run in a state that the replica has fetched.
  @Test func `old unanswered requests of many addresses keep no reply from a new one`() {
    var connections = ClientConnections()
    connections.places = 4
    for connection in UInt64(1)...8 {
      let request = SHA256.hash(connection.encoded)
      connections.open(connection)
      connections.add(request, from: connection)
      #expect(connections.receivers(for: request) == [connection])
    }
  }
}
