import Witan

/// Clients show receipts, true and forged, to the checkers.
extension Cluster {
  /// Shows every eighth receipt of a session. The client also signs a second request with the same
  /// number, and claims the replies for that one.
  mutating func present(_ receipt: Receipt, of client: Int) {
    let request = receipt.request
    guard observed.contains(.clients), request.number % 8 == 1 else { return }
    var forged = receipt
    forged.request = Request(
      number: request.number, expiry: request.expiry, operations: request.operations + [[0]],
      signer: clients[client].signer, chain: genesis.digest)
    let node = machines.count + client
    let start = clients[client].trusted
    emit(.clients, node, .presented(receipt, isForged: false, from: start))
    emit(.clients, node, .presented(forged, isForged: true, from: start))
  }

  /// A client that has sent two requests with one number claims equal replies for both.
  mutating func forgeReceipts(with reply: Reply, of client: Int) {
    guard case .behaviour(var hostile) = clients[client].activity else { return }
    let receipts = hostile.receipts(with: reply, lineage: clients[0].session.light.lineage)
    clients[client].activity = .behaviour(hostile)
    for receipt in receipts {
      emit(.clients, machines.count + client, .presented(receipt, isForged: true))
    }
  }
}
