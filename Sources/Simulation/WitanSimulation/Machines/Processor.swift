import Witan

/// Models a machine's cores, and the packets that wait for them, in runs where work takes virtual
/// time.
///
/// ```
/// packet ──▶ its sender's queue ──▶ a core verifies ──▶ the replica's thread ──▶ departure
///                  └─▶ lost if full                     executes and signs
/// ```
///
/// Each sender has its own bounded queue, and the queues are served round-robin, as in a node's
/// `Inbox`.
struct Processor: Sendable {
  let costs: Costs
  /// Whether any work takes time. It is read with every message.
  let hasCosts: Bool
  /// The number of packets of one sender that may wait.
  let queueLimit: Int
  private let machine: Int
  private let cores: Int

  /// The packets that cores are verifying.
  private var verifying: [UInt32] = []
  /// The time until which the replica's thread signs or executes.
  private var busyUntil: Micros = 0
  /// The non-empty queue of each sender, in round-robin order: the first is served next.
  private var queues: [(sender: Int, packets: ArraySlice<UInt32>)] = []
  /// The signatures that were verified before, and so cost nothing the next time. Each is
  /// represented by the sum of its 64-bit words, which is cheaper to look up.
  private var verified: Set<UInt64> = []

  /// The number of verified signatures that are remembered. Beyond it, `verified` is emptied.
  private static let memory = 1 << 16

  init(of machine: Int, _ configuration: Cluster.Configuration) {
    self.machine = machine
    costs = configuration.costs
    hasCosts = costs != .free
    cores = configuration.cores
    queueLimit = 4 * Int(min(configuration.parameters.window, 1_024)) + 64
  }

  var waiting: [UInt32] { queues.flatMap(\.packets) }

  /// Drops the work of a machine that crashed.
  mutating func reset(on fabric: inout Fabric) {
    for packet in waiting { fabric.packets.settle(packet) }
    verifying = []
    busyUntil = 0
    queues = []
    verified = []
  }

  // MARK: The replica's thread

  /// Charges `work` to the replica's thread, and returns the time at which the thread is free
  /// again.
  mutating func spend(_ work: Micros, at now: Micros) -> Micros {
    busyUntil = max(now, busyUntil) + work
    return busyUntil
  }

  /// Charges the replica's thread for signing a message, and returns the time at which the message
  /// can leave. A message that another replica has signed costs nothing.
  mutating func sign(_ message: Message, as replica: ReplicaID, at now: Micros) -> Micros {
    var signatures: UInt64 = message.signed?.signer == replica ? 1 : 0
    if case .newView(let newView) = message {
      signatures *= UInt64(1 + newView.body.proposals.count)
    }
    return spend(costs.sign * signatures, at: now)
  }

  // MARK: Verifying

  /// Queues a packet; returns false if its sender's queue is full.
  mutating func enqueue(_ packet: UInt32, from sender: Int) -> Bool {
    guard let index = queues.firstIndex(where: { $0.sender == sender }) else {
      queues.append((sender, [packet]))
      return true
    }
    guard queues[index].packets.count < queueLimit else { return false }
    queues[index].packets.append(packet)
    return true
  }

  /// Gives waiting packets to idle cores. If there are several cores, one is reserved for the
  /// replica's thread. Votes that the replica no longer needs are skipped at no cost.
  mutating func startVerifying(
    on fabric: inout Fabric, skipping isRedundant: (SignedStatement) -> Bool
  ) {
    while verifying.count < max(1, cores - 1), let packet = dequeue() {
      verifying.append(packet)
      let content = fabric.packets.content(at: packet)
      var vote: SignedStatement?
      if case .message(let message) = content { vote = message.signed }
      let work = vote.map(isRedundant) == true ? 0 : work(on: content)
      let end = cores == 1 ? max(fabric.now, busyUntil) + work : max(fabric.now + work, busyUntil)
      fabric.queue.schedule(.verified, node: machine, number: packet, at: end)
    }
  }

  func isVerifying(_ packet: UInt32) -> Bool { verifying.contains(packet) }

  mutating func endVerifying(_ packet: UInt32) {
    if let core = verifying.firstIndex(of: packet) { verifying.remove(at: core) }
  }

  private mutating func dequeue() -> UInt32? {
    guard !queues.isEmpty else { return nil }
    var queue = queues.removeFirst()
    let packet = queue.packets.popFirst()
    if !queue.packets.isEmpty { queues.append(queue) }
    return packet
  }

  /// The time to hash a packet and to verify those of its signatures that are new.
  private mutating func work(on content: Packet.Content) -> Micros {
    if verified.count > Self.memory { verified.removeAll(keepingCapacity: true) }
    var signatures: UInt64 = 0
    var bytes: Int = 0
    func check(_ signature: Signature) {
      let sum = unsafeBitCast(signature, to: SIMD8<UInt64>.self).wrappedSum()
      if verified.insert(sum).inserted { signatures += 1 }
    }
    switch content {
    case .message(let message):
      message.forEachSignature(check)
      bytes = message.payload
    case .request(let request):
      check(request.signature)
      bytes = request.operationBytes
    case .frame(let frame):
      signatures = 1
      bytes = frame.count
    case .query, .reply, .answer, .tunnelled: signatures = 1
    }
    return costs.verify * signatures + costs.hash * UInt64(bytes) / 1_024
  }
}

extension Message {
  /// Visits the signatures that a `Verifier` checks, except those within evidence.
  fileprivate func forEachSignature(_ visit: (Signature) -> Void) {
    if let signed { visit(signed.signature) }
    switch self {
    case .prePrepare(let sealed), .block(let sealed):
      for request in sealed.body.requests { visit(request.signature) }
      for endorsement in sealed.body.endorsements { visit(endorsement.signature) }
    case .compactPrePrepare(let sealed):
      for request in sealed.body.included { visit(request.signature) }
      for endorsement in sealed.body.endorsements { visit(endorsement.signature) }
    case .request(let request): visit(request.signature)
    case .decision(let sealed): sealed.body.certificate.commits.signatures.forEach(visit)
    case .manifest(let sealed):
      for change in sealed.body.lineage { change.certificate.signatures.signatures.forEach(visit) }
      sealed.body.certificate?.signatures.signatures.forEach(visit)
    case .newView(let sealed):
      for named in sealed.body.viewChanges { visit(named.signature) }
      sealed.body.proposals.forEach(visit)
    case .viewChange(let sealed):
      sealed.body.stable?.signatures.signatures.forEach(visit)
      for lock in sealed.body.locks {
        switch lock {
        case .prepared(let certificate):
          visit(certificate.proposal)
          certificate.prepares.signatures.forEach(visit)
        case .committed(let certificate, _): certificate.commits.signatures.forEach(visit)
        }
      }
    default: break
    }
  }

  /// The bytes of operations or state in the message.
  fileprivate var payload: Int {
    func bytes(of block: Block) -> Int { block.requests.reduce(0) { $0 + $1.operationBytes } }
    return switch self {
    case .prePrepare(let sealed), .block(let sealed): bytes(of: sealed.body)
    case .compactPrePrepare(let sealed): sealed.body.included.reduce(0) { $0 + $1.operationBytes }
    case .decision(let sealed): bytes(of: sealed.body.block)
    case .request(let request): request.operationBytes
    case .chunk(let sealed): sealed.body.byteCount
    default: 0
    }
  }
}
