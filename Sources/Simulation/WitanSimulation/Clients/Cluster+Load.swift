import Witan
import WitanDraw

extension Cluster {
  /// The activity of a client.
  enum Activity: Sendable {
    case load(LoadedClient)
    case behaviour(HostileClient)
    /// Waits for the request with this tag, and abandons it in its next turn.
    case wait(tag: UInt64)
  }

  /// Starts a load on a client.
  public mutating func startClient(_ client: Int, _ load: Load) {
    begin(client, .load(LoadedClient(load: load, draw: draw.split("load", UInt64(client)))))
  }

  /// Has a client send hostile requests.
  public mutating func startClient(_ client: Int, _ behaviour: HostileBehaviour) {
    begin(client, .behaviour(HostileClient(behaviour: behaviour, signer: clients[client].signer)))
  }

  /// Has a client abandon its request after a while, unless it is answered. This replaces an
  /// earlier limit.
  mutating func limitWait(of client: Int, for tag: UInt64, to span: Micros) {
    clients[client].activity = .wait(tag: tag)
    wakeClient(after: span, client)
  }

  private mutating func begin(_ client: Int, _ activity: Activity) {
    clients[client].activity = activity
    wakeClient(after: 0, client)
  }

  private mutating func wakeClient(after span: Micros, _ client: Int) {
    clients[client].turn &+= 1
    queue.schedule(.clientTurn, node: client, number: clients[client].turn, at: now + span)
  }

  /// It is a client's turn.
  mutating func clientTurn(_ event: ScheduledEvent) {
    let client = event.node
    guard clients[client].turn == event.number, let activity = clients[client].activity else {
      return
    }
    switch activity {
    case .load(var loaded):
      for _ in 0..<loaded.due() {
        let operations = loaded.operations()
        let tag = loaded.asked
        clients[client].activity = .load(loaded)
        ask(client, .submit(tag: tag, operations: operations))
      }
      let rest = loaded.nextAfterAsking()
      clients[client].activity = .load(loaded)
      if let rest { wakeClient(after: max(rest, 1), client) }
    case .behaviour(var hostile):
      sendHostileRequests(&hostile, client)
      clients[client].activity = .behaviour(hostile)
      wakeClient(after: hostile.period, client)
    case .wait(let tag): ask(client, .abandon(tag: tag))
    }
  }

  /// A client's request is finished.
  mutating func recordFinished(_ client: Int) {
    guard case .load(var loaded) = clients[client].activity else { return }
    guard let rest = loaded.nextAfterAnswer() else { return }
    clients[client].activity = .load(loaded)
    wakeClient(after: max(rest, 1), client)
  }

  private mutating func sendHostileRequests(_ hostile: inout HostileClient, _ client: Int) {
    let expiry = machines[0].host.engine.replica.executed.advanced(
      by: configuration.parameters.sessionHorizon / 4)
    let node = machines.count + client
    let requests = hostile.requests(for: 0..<machines.count, expiry: expiry, chain: genesis.digest)
    for (request, receivers) in requests {
      emit(.clients, node, .asked(request))
      post(.request(request), from: node, to: receivers, at: now)
    }
  }
}
