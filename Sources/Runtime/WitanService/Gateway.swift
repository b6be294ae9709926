import Synchronization
import Witan
import WitanClient
import WitanNode
import WitanSystem
import WitanText

/// A node's public HTTP port, for clients in any language. They needn't trust it: it can delay, but
/// not forge.
///
/// ```swift
/// let gateway = Gateway(to: node, at: Address(host: "0.0.0.0", port: 8080))
/// try await gateway.run()  // beside node.run(), until the task is cancelled
/// ```
///
/// It relays signed requests, and proves rows of public tables.
/// `Documentation/Reference/Protocol.md` has its paths.
public final class Gateway<App: ReplicatedApplication>: Sendable {
  private let node: Node<App>
  private let http: ServiceConfiguration
  private let bound = Mutex<Address?>(nil)
  /// The number of calls for which each address waits.
  private let waiting = Mutex<[UInt64: Int]>([:])
  /// The number of calls that wait for a later state.
  private let early = Atomic(0)

  /// The time for which a call waits for replies or for a state. Its client then repeats it.
  private static var patience: Micros { .seconds(5) }

  /// Has no side effects. Each address may spend `rate` points a second. A call costs 50 points,
  /// and one more for each 256 bytes and each 10 µs of work.
  public init(to node: Node<App>, at address: Address, rate: Int = 10_000) {
    self.node = node
    var http = ServiceConfiguration(address: address)
    http.rate = rate
    self.http = http
  }

  /// The address at which the gateway listens, while it does.
  public var address: Address? { bound.withLock { $0 } }

  /// Waits until the node runs, and serves until the task is cancelled. Throws if the address is in
  /// use.
  public func run() async throws {
    while node.status.address == nil {
      guard (try? await Task.sleep(for: .milliseconds(20))) != nil else { return }
    }
    let server = try Service(offer(), http).start()
    node.countInMemoryBound(http: http.connections, carryingRequests: true)
    bound.withLock { $0 = server.address }
    defer { withExtendedLifetime(server) { bound.withLock { $0 = nil } } }
    node.configuration.log(.notice, "serves its public gateway at http://\(server.address)")
    while (try? await Task.sleep(for: .seconds(3_600))) != nil {}
  }

  private func offer() throws -> Service.Offer {
    let configuration = node.configuration
    let relay = try RequestRelay(
      genesis: configuration.genesis, from: configuration.checkpoint,
      over: node.route(in: .gateway),
      log: configuration.log)
    let schema = HTTPResponse.json(JSON(schemaOf: App.self, isForGateway: true))
    var offer = Service.Offer()
    offer.isPublic = true
    offer.routes = [
      Service.Route("GET", "/schema") { _ in schema },
      Service.Route("POST", "/rows", bodyLimit: 4_096) { [self] call in
        try withinLimit(call) { try merkleProof(for: call) }
      },
      Service.Route("POST", "/requests", bodyLimit: self.node.status.requestByteLimit) {
        [self] call in
        try withinLimit(call) { try submit(call, through: relay) }
      },
    ]
    return offer
  }

  /// A waiting call holds a thread. This limit keeps one address from taking all of them.
  private func withinLimit(
    _ call: HTTPRequest, _ body: () throws -> HTTPResponse
  ) rethrows -> HTTPResponse {
    let count = waiting.withLock { waiting in
      waiting[call.sender, default: 0] += 1
      return waiting[call.sender, default: 0]
    }
    defer {
      waiting.withLock { $0[call.sender] = $0[call.sender].flatMap { $0 > 1 ? $0 - 1 : nil } }
    }
    guard count <= max(1, http.rate / 1_000) else {
      return HTTPResponse.text("too many calls at once", status: 429).with("Retry-After", "1")
    }
    return try body()
  }

  // MARK: Calls

  private func merkleProof(for call: HTTPRequest) throws -> HTTPResponse {
    let since = SequenceNumber(try call.number("since"))
    let epoch = Epoch(try call.number("epoch"))
    let end = SystemClock.uptime + Self.patience
    while SystemClock.uptime < end, case let status = node.status, status.isRunning {
      do {
        if status.stable >= max(since, 1),
          let proof = try node.merkleProofBlocking(call.body, since: since, knownEpoch: epoch)
        {
          return .bytes(proof.encoded)
        }
      } catch AbortError.forbidden {
        return .text(
          "the network serves only permitted clients, which must ask the members", status: 403)
      } catch AbortError.malformed {
        return .text(
          "the body must be a question about rows of a public table, in CBOR", status: 400)
      }
      // Anybody can ask for a block that never comes. Such calls must leave room for all others.
      defer { early.subtract(1, ordering: .relaxed) }
      guard early.add(1, ordering: .relaxed).newValue <= http.connections / 2 else { break }
      SystemClock.sleep(for: .milliseconds(25))
    }
    return .text(
      "this node has no certified state from block \(max(since, 1)) on; try again", status: 503)
  }

  private func submit(_ call: HTTPRequest, through relay: RequestRelay) throws -> HTTPResponse {
    let epoch = Epoch(try call.number("epoch"))
    guard case .request(let request)? = try? Call(decoding: call.body) else {
      return .text("the body must be a signed request", status: 400)
    }
    guard let verifier = node.inspect({ $0.verifier }) else {
      return .text("the node is busy; try again", status: 503)
    }
    // Members would ignore it, and charge this node.
    do { _ = try verifier.verify(request) } catch {
      return .text("the request isn't valid on this network: \(error)", status: 400)
    }
    let grace = try min(
      max(RequestRelay.leastGrace, .milliseconds(call.number("wait"))), Self.patience)
    switch relay.relay(request, of: call.sender, within: Self.patience, grace: grace) {
    case .receipt(var receipt):
      receipt.lineage.removeAll { $0.certificate.epoch < epoch }
      return .bytes(receipt.encoded)
    case .replies(let replies, let lineage):
      var writer = ByteWriter()
      writer.write(replies)
      writer.write(lineage.filter { $0.certificate.epoch >= epoch })
      return .bytes(writer.bytes, status: 202)
    }
  }
}

extension HTTPResponse {
  fileprivate static func bytes(_ bytes: [UInt8], status: UInt32 = 200) -> HTTPResponse {
    HTTPResponse(.bytes(bytes), type: "application/octet-stream", status: status)
  }
}
