import Witan

/// The clients that a network serves, as they follow from the approvals of its administrators.
struct AccessModel: Sendable {
  private let administrators: [PublicKey]
  private let clients: [PublicKey]
  private var approvals: [NetworkChange: Set<PublicKey>] = [:]
  private var isRestricted = false
  private var permitted: Set<PublicKey> = []

  init(_ context: CheckerContext) {
    administrators = context.genesis.administrators
    clients = context.clients
  }

  func permits(_ request: Request, in execution: Execution) -> Bool {
    guard isRestricted, !request.isDirective else { return true }
    // Other keys belong to replicas, which are permitted while they are present or next members.
    return clients.contains(request.client)
      ? permitted.contains(request.client) : execution.requests.contains(request)
  }

  mutating func follow(_ request: Request) {
    let bytes = Array(request.operations[0].dropFirst(Directive.prefix.count))
    guard administrators.contains(request.client),
      case .approve(let change)? = try? CBOR.decode(Directive.self, from: bytes),
      change != .restrict(isRestricted)
    else { return }
    if change == .cancel {
      return approvals = approvals.mapValues { $0.subtracting([request.client]) }
    }
    approvals[change, default: []].insert(request.client)
    guard 2 * approvals[change, default: []].count > administrators.count else { return }
    approvals[change] = nil
    switch change {
    case .restrict(let isOn): isRestricted = isOn
    case .permit(let keys): permitted.formUnion(keys)
    case .revoke(let keys): permitted.subtract(keys)
    default: break
    }
  }
}
