import CWitanSystem
import Synchronization
import Witan
import WitanDashboard
import WitanEvents
import WitanNode
import WitanText

/// JSON-RPC methods, other paths and the dashboard's files, behind one set of limits.
///
/// ```
///   headers ─▶ host, origin, rate, token, size ─▶ body ─┬─ POST /  ─▶ JSONRPC ─▶ RPCMethod
///                                                       ├─ a route ─▶ its handler
///                                                       └─ GET     ─▶ an embedded file
/// ```
///
/// Methods and routes may block, so each request gets a thread. The exception are calls with a token
/// of the door: there are many of them, and they wait for the network, so they run as tasks. Each key
/// of the door has its own room, threads and rate, so that its callers can't keep out any others.
package final class Service: Sendable {
  /// A path that isn't JSON-RPC.
  package struct Route: Sendable {
    let method: String
    let path: String
    let cost: RPCMethod.Cost
    let needsToken: Bool
    let bodyLimit: @Sendable () -> Int
    let handler: @Sendable (HTTPRequest) throws -> HTTPResponse

    package init(
      _ method: String, _ path: String, cost: RPCMethod.Cost = .medium, needsToken: Bool = false,
      bodyLimit: @autoclosure @escaping @Sendable () -> Int = 0,
      _ handler: @escaping @Sendable (HTTPRequest) throws -> HTTPResponse
    ) {
      self.method = method
      self.path = path
      self.cost = cost
      self.needsToken = needsToken
      self.bodyLimit = bodyLimit
      self.handler = handler
    }
  }

  /// Everything that a service offers.
  package struct Offer: Sendable {
    package var methods: [RPCMethod] = []
    package var routes: [Route] = []
    /// Answers calls of other methods; returns nil if it doesn't know them either.
    package var fallback: (@Sendable (JSONRPC.Call, _ hasToken: Bool) throws -> JSON?)?
    /// Whether there are only routes, which any site may call under any name.
    package var isPublic = false
    /// The module that is served in place of the dashboard's `watch.js`.
    var page: String?
    var door: (any AnyDoor)?

    package init() {}
  }

  /// The owner of a rate.
  private enum Caller: Hashable {
    case address(UInt64)
    case doorKey(Int)
    case `operator`
  }

  private let configuration: ServiceConfiguration
  private let offer: Offer
  private let methods: [String: RPCMethod]
  private let doorDocument: JSON
  private let threads: ThreadCache
  private let doorShares: [DoorShare]
  /// The few threads that serve callers without a token beside a door, so that they can't take its
  /// processors. Nil without a door, and until the service starts.
  private let strangers = Mutex<WorkerPool?>(nil)
  private let allowances = Mutex<[Caller: Allowance]>([:])

  /// Large requests and answers, and slow calls, use the rate, too.
  private static let bytesPerPoint = 256
  private static let microsPerPoint = 10
  private static let senderLimit = 4_096

  package init(_ offer: Offer, _ configuration: ServiceConfiguration) {
    var offer = offer
    let document = JSON(openRPC: offer.methods.map(\.signature))
    // The application's types are no public matter.
    let ofDoor = offer.door.map { JSON(openRPC: $0.signatures, schema: $0.schema) } ?? document
    doorDocument = ofDoor
    offer.methods.append(
      RPCMethod("rpc.discover", "This description.", returns: .any, cost: .high, needsToken: false)
      { _ in document })
    if !offer.isPublic {
      offer.routes.append(
        Route("GET", "/openrpc.json", cost: .high) { .json($0.doorUser == nil ? document : ofDoor) }
      )
    }
    self.offer = offer
    self.configuration = configuration
    // Evicted connections count until their work has ended.
    threads = ThreadCache(limit: 2 * configuration.connections + 64)
    let keys = offer.door?.userCount ?? 0
    doorShares = (0..<keys).map { _ in DoorShare(oneOf: keys) }
    methods = Dictionary(offer.methods.map { ($0.name, $0) }) { first, _ in first }
  }

  /// Serves until the server is released.
  package func start() throws(WitanError) -> HTTPServer {
    if offer.door != nil {
      let pool = try WorkerPool(named: "witan-http", threads: 2)
      strangers.withLock { $0 = pool }
    }
    return try HTTPServer(at: configuration.address, connections: connections, self)
  }

  deinit { strangers.withLock { $0?.finish() } }

  /// The part of one of `DoorLimits` that each key of the door gets.
  func share(of limit: Int) -> Int { limit / (offer.door?.userCount ?? 1) }

  var connections: Int {
    configuration.connections + (offer.door == nil ? 0 : DoorLimits.connections)
  }

  // MARK: Admission

  /// Nil unless the request is a JSON-RPC call with a token of the door.
  func doorShare(forCall request: HTTPRequest) -> DoorShare? {
    request.method == "POST" && request.path == "/" ? request.doorUser.map { doorShares[$0] } : nil
  }

  func refuseAsBusy(_ request: HTTPRequest) -> HTTPResponse {
    let failure = DoorError.busy.failure("too many calls of this key wait already; try again")
    return shared(.rpc(JSONRPC.response(failure)), request)
  }

  /// Looks at a request before its body is read, and notes its key of the door. Returns the most
  /// bytes that the body may have.
  package func admit(_ request: inout HTTPRequest) throws(HTTPError) -> Int {
    request.doorUser = request.authorization.flatMap { offer.door?.user(with: $0) }
    // A hostile page can make its own name resolve to this machine.
    if !offer.isPublic, let host = request.host, !isKnown(host) {
      throw HTTPError(
        .text("unknown host; open the service by its address, or add --http-hosts", status: 403))
    }
    if !offer.isPublic, isForeign(request) {
      throw HTTPError(
        .text("pages of other sites can't call this service; see --cors", status: 403))
    }
    let route = route(of: request)
    let limit = route?.bodyLimit() ?? (offer.isPublic ? 0 : rpc(for: request).bodyLimit)
    let size = min(request.length, limit, JSONRPC().bodyLimit)
    // Other clients at a proxy's address must not make the node look dead, or close its door.
    guard
      route?.cost == .low || request.doorUser != nil && route == nil
        || spend((route?.cost ?? .low).rawValue + size / Self.bytesPerPoint, of: request)
    else {
      throw HTTPError(
        shared(.text("too many requests", status: 429).with("Retry-After", "1"), request))
    }
    if let route, route.needsToken, let objection = objection(to: request) {
      throw HTTPError(
        shared(.text(objection, status: 401).with("WWW-Authenticate", "Bearer"), request))
    }
    // A wrong token must not look like a body that is too large, or like a node without a door.
    if offer.door != nil, request.authorization != nil, isStranger(request),
      request.length > limit || request.path == "/openrpc.json"
    {
      throw HTTPError(
        shared(
          .text("the token is wrong", status: 401).with("WWW-Authenticate", "Bearer"), request))
    }
    guard request.length <= limit else {
      throw HTTPError(
        shared(.text("the body may have \(Human.bytes(limit)) at most", status: 413), request))
    }
    return limit
  }

  /// Parsed JSON takes twenty times the memory of its text, so only the operator may send much.
  private func rpc(for request: HTTPRequest) -> JSONRPC {
    var rpc = JSONRPC()
    if request.doorUser != nil {
      rpc.bodyLimit = min(rpc.bodyLimit, share(of: DoorLimits.bodyBytes))
      rpc.answerLimit = DoorLimits.answerBytes
    }
    guard isStranger(request) else { return rpc }
    rpc.bodyLimit = 4 << 10
    rpc.answerLimit = 64 << 10
    return rpc
  }

  private func isStranger(_ request: HTTPRequest) -> Bool {
    request.doorUser == nil && objection(to: request) != nil
  }

  /// Whether a page of another site sent the request. Browsers name no origin for images and links.
  private func isForeign(_ request: HTTPRequest) -> Bool {
    guard let origin = request.origin else {
      return ["cross-site", "same-site"].contains(request.site) && request.path != "/"
    }
    return origin != "http://\(request.host ?? "")" && !configuration.origins.contains(origin)
  }

  private func isKnown(_ host: String) -> Bool {
    guard let address = (try? Address(host)) ?? (try? Address("\(host):80")) else { return false }
    return address.isNumeric
      || (["localhost", configuration.address.host] + configuration.hosts).contains(address.host)
      || configuration.origins.contains { $0.hasSuffix("://\(host)") }
  }

  /// The reason why the sender isn't taken for the operator, or nil if it is.
  private func objection(to request: HTTPRequest) -> String? {
    guard let token = configuration.token else {
      return "this needs a token, and the service has none; start it with --token-file"
    }
    // Comparing digests takes a time that reveals nothing about the token.
    let digests = [request.authorization ?? "", "Bearer \(token)"].map {
      SHA256.hash(Array($0.utf8))
    }
    return digests[0] == digests[1]
      ? nil : "send the service's token as Authorization: Bearer TOKEN"
  }

  /// Returns false if the sender has used up its rate. The last call may overdraw it.
  private func spend(_ points: Int, of request: HTTPRequest) -> Bool {
    withAllowance(of: request) { allowance, now in
      guard allowance.take(at: now) else { return false }
      _ = allowance.charge(points - 1, at: now)
      return true
    }
  }

  /// Charges for work that is done, also a sender that is in debt already.
  private func charge(_ points: Int, to request: HTTPRequest) {
    if points > 0 { _ = withAllowance(of: request) { $0.charge(points, at: $1) } }
  }

  private func withAllowance<Value: Sendable>(
    of request: HTTPRequest, _ body: (inout Allowance, Micros) -> Value
  ) -> Value {
    let rate = Double(max(1, configuration.rate))
    let isOperator = request.doorUser == nil && request.authorization != nil && !isStranger(request)
    let caller =
      request.doorUser.map(Caller.doorKey) ?? (isOperator ? .operator : .address(request.sender))
    return allowances.withLock { allowances in
      let now = SystemClock.uptime
      if allowances.count >= Self.senderLimit, allowances[caller] == nil {
        let debtors = allowances.filter { !$0.value.isWhole(at: now) }.prefix(Self.senderLimit / 2)
        allowances = Dictionary(uniqueKeysWithValues: Array(debtors))
      }
      return body(&allowances[caller, default: Allowance(burst: rate, perSecond: rate)], now)
    }
  }

  // MARK: Responses

  /// Calls `completion` once, on another thread. Returns the task that waits for the response, if any.
  ///
  /// Calls through the door are tasks. Other requests go straight to a thread, so that a node can be
  /// watched while the server around it keeps all threads of the cooperative pool busy.
  func respondInBackground(
    to request: HTTPRequest, completion: @escaping @Sendable (HTTPResponse) -> Void
  ) -> Task<Void, Never>? {
    if let door = offer.door, let user = request.doorUser, let share = doorShare(forCall: request) {
      return Task(executorPreference: share.executor(forBytes: request.body.count)) {
        completion(await self.respond(to: request, by: door, user: user))
      }
    }
    let work: @Sendable () -> Void = { completion(self.respond(to: request)) }
    // Health checks don't wait behind other strangers.
    let isHealthCheck = route(of: request)?.cost == .low
    if isStranger(request), !isHealthCheck, let pool = strangers.withLock({ $0 }) {
      pool.submit(work)
    } else if !(request.doorUser.map { doorShares[$0].threads } ?? threads).start(work) {
      let refusal = shared(.text("too many requests are in progress", status: 503), request)
      return Task { completion(refusal) }
    }
    return nil
  }

  private func respond(to request: HTTPRequest, by door: any AnyDoor, user: Int) async
    -> HTTPResponse
  {
    var exchange = rpc(for: request).exchange(for: request.body)
    while let call = exchange.nextCall() {
      do {
        exchange.record(.success(try await answer(call, in: request, by: door, user: user)))
      } catch { exchange.record(.failure(error)) }
    }
    return shared(.rpc(exchange.response), request)
  }

  private func answer(
    _ call: JSONRPC.Call, in request: HTTPRequest, by door: any AnyDoor, user: Int
  ) async throws(RPCError) -> JSON {
    if let answer = try await door.answer(call, of: user) { return answer }
    if call.method == "rpc.discover" { return doorDocument }
    guard methods[call.method] != nil else {
      throw .unknown(call.method, among: door.signatures.map(\.name) + offer.methods.map(\.name))
    }
    let result: Result<JSON, RPCError>? = await doorShares[user].threads.run {
      Result { () throws(RPCError) in try self.answer(call, in: request) }
    }
    return try (result ?? .failure(.overRate)).get()
  }

  /// May block.
  package func respond(to request: HTTPRequest) -> HTTPResponse {
    shared(response(to: request), request)
  }

  /// Lets a listed site read the response.
  private func shared(_ response: HTTPResponse, _ request: HTTPRequest) -> HTTPResponse {
    if offer.isPublic { return response.with("Access-Control-Allow-Origin", "*") }
    guard let origin = request.origin, configuration.origins.contains(origin) else {
      return response
    }
    return response.with("Access-Control-Allow-Origin", origin).with("Vary", "Origin")
  }

  private func route(of request: HTTPRequest) -> Route? {
    let method = request.method == "HEAD" ? "GET" : request.method
    return offer.routes.first { $0.path == request.path && $0.method == method }
  }

  private func response(to request: HTTPRequest) -> HTTPResponse {
    if let route = route(of: request) { return response(to: request, by: route) }
    if offer.isPublic, request.method != "OPTIONS" {
      let paths = offer.routes.map { "\($0.method) \($0.path)" }
      return .text("this gateway serves \(paths.listed(by: "and"))", status: 404)
    }
    if request.method == "POST", request.path == "/" { return answer(request) }
    switch request.method {
    case "GET", "HEAD": return asset(request.path) ?? .text("not found", status: 404)
    case "OPTIONS":
      return HTTPResponse.text("").with(
        "Access-Control-Allow-Headers", "Authorization, Content-Type")
    default:
      return HTTPResponse.text("POST JSON-RPC calls to /", status: 405).with("Allow", "GET, HEAD")
    }
  }

  private func response(to request: HTTPRequest, by route: Route) -> HTTPResponse {
    let began = SystemClock.threadTime
    let response: HTTPResponse
    do { response = try route.handler(request) } catch {
      response =
        (error as? HTTPError)?.response
        ?? .text("\(error)", status: (error as? WitanError)?.cause == .environment ? 503 : 400)
    }
    guard offer.isPublic, case .bytes(let bytes) = response.body else { return response }
    let unannounced = max(0, request.body.count - request.length)
    let time = Int((SystemClock.threadTime - began).rawValue)
    charge(
      (bytes.count + unannounced) / Self.bytesPerPoint + time / Self.microsPerPoint, to: request)
    return response
  }

  private func answer(_ request: HTTPRequest) -> HTTPResponse {
    // A body in chunks hasn't announced its size.
    if request.length == 0 { charge(request.body.count / Self.bytesPerPoint, to: request) }
    let answer = rpc(for: request).answer(request.body) { (call) throws(RPCError) in
      try self.answer(call, in: request)
    }
    if let size = answer?.count, size > 4 * Self.bytesPerPoint {
      charge(size / Self.bytesPerPoint, to: request)
    }
    return .rpc(answer)
  }

  private func answer(_ call: JSONRPC.Call, in request: HTTPRequest) throws(RPCError) -> JSON {
    let method = methods[call.method]
    guard spend((method?.cost ?? .medium).rawValue, of: request) else { throw .overRate }
    guard let method else {
      return try answerUnknown(call, hasToken: objection(to: request) == nil)
    }
    if method.needsToken, let objection = objection(to: request) {
      throw .unauthorised(objection)
    }
    guard method.cost != .low, !method.needsToken else { return try method.call(call.parameters) }
    // The work for a block or a history varies with its size.
    let began = SystemClock.threadTime
    defer {
      let spent = Int((SystemClock.threadTime - began).rawValue)
      let points = spent / Self.microsPerPoint - method.cost.rawValue
      charge(min(points, configuration.rate), to: request)
    }
    return try method.call(call.parameters)
  }

  private func answerUnknown(_ call: JSONRPC.Call, hasToken: Bool) throws(RPCError) -> JSON {
    try RPCError.catching {
      if let answer = try offer.fallback?(call, hasToken) { return answer }
      throw RPCError.unknown(call.method, among: offer.methods.map(\.name))
    }
  }

  // MARK: Files

  private static let types = [
    "html": "text/html", "css": "text/css", "js": "text/javascript", "svg": "image/svg+xml",
    "json": "application/json", "yml": "application/yaml",
  ]

  /// Only the dashboard's own files may run, even if markup from data got into a page.
  private static let policy =
    "default-src 'self'; object-src 'none'; base-uri 'none'; form-action 'none'; "
    + "frame-ancestors 'none'"

  private func asset(_ path: String) -> HTTPResponse? {
    let name = path == "/" ? "index.html" : String(path.dropFirst())
    let own = name == "watch.js" ? offer.page : nil
    let text = own ?? witan_asset(name).map { String(cString: $0) }
    guard let text, let type = Self.types[String(name.split(separator: ".").last ?? "")] else {
      return nil
    }
    return HTTPResponse(.bytes(Array(text.utf8)), type: "\(type); charset=utf-8")
      .with("Content-Security-Policy", Self.policy).with("X-Content-Type-Options", "nosniff")
      .with("Cache-Control", "no-cache")
  }
}
