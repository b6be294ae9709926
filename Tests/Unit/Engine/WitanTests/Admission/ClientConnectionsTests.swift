import Testing
import WitanCrypto

@testable import Witan

struct ClientConnectionsTests {
  private let keys = (0..<300).map { SimulatedAuthority(seed: 1).signer($0).publicKey }

  @Test func `replays can't take a reply away, and get no other`() {
    var clients = ClientConnections()
    let request = ClientConnections.Call(key: keys[0], number: 5)
    for connection in UInt64(1)...100 {
      clients.open(connection)
      clients.add(request, from: connection)
    }
    #expect(clients.takeReceivers(for: .init(key: keys[0], number: 0)) == [])
    #expect(clients.takeReceivers(for: .init(key: keys[0], number: 5, isQuery: true)) == [])
    #expect(clients.takeReceivers(for: request) == Array(1...100))
    #expect(clients.takeReceivers(for: request) == [])
  }

  @Test func `answered calls don't displace one that waits`() {
    var clients = ClientConnections()
    clients.open(1)
    let write = ClientConnections.Call(key: keys[0], number: 1)
    clients.add(write, from: 1)
    for key in keys.dropFirst() {
      let read = ClientConnections.Call(key: key, number: 1, isQuery: true)
      clients.add(read, from: 1)
      #expect(clients.takeReceivers(for: read) == [1])
    }
    #expect(clients.takeReceivers(for: write) == [1])
  }

  @Test func `a connection has a bounded number of calls, and none after its end`() {
    var clients = ClientConnections()
    func served() -> [PublicKey] {
      var copy = clients
      return keys.filter { copy.takeReceivers(for: .init(key: $0, number: 1)) == [1] }
    }
    clients.open(1)
    for key in keys { clients.add(.init(key: key, number: 1), from: 1) }
    #expect(served() == keys.suffix(ClientConnections.callsPerConnection))
    clients.remove(1)
    clients.add(.init(key: keys[0], number: 1), from: 1)
    #expect(served().isEmpty)
  }
}
