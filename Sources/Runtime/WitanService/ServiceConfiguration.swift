import Witan
import WitanNode

/// The settings of an HTTP service.
public struct ServiceConfiguration: Sendable {
  /// The service has no TLS. To reach it from other machines, use a tunnel or a reverse proxy.
  public var address: Address
  /// The bearer token of the operator. Other callers get only metrics, health, and the methods that
  /// the application has made public.
  public var token: String?
  /// The tokens and keys of a node's door. Without any, the door is off.
  public var door: [DoorKey] = []
  /// Whether `token` may be a token of the door, too. Anyone who watches the node can then spend.
  package var allowsOneToken = false
  /// The origins of other sites whose pages may call the service, like `https://example.org`.
  public var origins: [String] = []
  /// Further names by which the service may be called, like `node1.example.org`. Addresses always
  /// work.
  public var hosts: [String] = []
  /// The cost that one address may cause per second. A call costs 1, 50 or 500.
  public var rate = 100_000
  /// The maximum number of connections. Beyond it, the address with most loses its oldest.
  /// A door adds 1,024, which are divided among its keys, and are kept once they have shown a token.
  public var connections = 256

  public init(address: Address = Address(host: "127.0.0.1", port: 8600)) { self.address = address }

  /// Serves JSON-RPC methods without a node, until the task is cancelled.
  ///
  /// `page` replaces the dashboard's page "Watch". It is a JavaScript module whose default export
  /// fills the element that it is given.
  public func serve(_ methods: [RPCMethod], page: String? = nil) async throws {
    var offer = Service.Offer()
    offer.methods = methods
    offer.page = page
    let server = try Service(offer, self).start()
    defer { withExtendedLifetime(server) {} }
    while (try? await Task.sleep(for: .seconds(3_600))) != nil {}
  }
}
