import Witan

/// The kinds of frame with which a hostile client causes the most work for a node that runs the
/// key-value store. Scenarios send them in virtual time, and a nightly test sends them to real
/// nodes. A *full* request or query is as large as the limits allow.
public enum Flood: String, CaseIterable, Hashable, Sendable {
  /// Requests with one small write.
  case smallWrites = "small-writes"
  /// Requests of maximum size that write the largest possible values.
  case largeWrites = "large-writes"
  /// Requests of maximum size with small writes to scattered keys, so that each write changes a
  /// different page of the state.
  case scatteredWrites = "scattered-writes"
  /// Requests that read large rows until their cost budget is used up.
  case readsInRequests = "reads-in-requests"
  /// Requests of maximum size, each with a new claim for the solver if the scenario uses claims.
  case newClaims = "new-claims"
  /// Small requests that all have the same claim, which the members therefore prove and announce
  /// without delay.
  case knownClaims = "known-claims"
  /// The same request of maximum size, again and again.
  case repetitions
  /// Requests of maximum size with a wrong signature.
  case forgeries
  /// Queries that read, from the latest state, as many scattered rows as one query may name.
  case rows
  /// Reads of a long range, with its Merkle proof.
  case certifiedRanges = "certified-ranges"
  /// Reads of all events from the first one on.
  case events
  /// Queries of maximum size whose content is meaningless.
  case longQueries = "long-queries"
  /// Queries of maximum size with a CBOR map whose only key consists of Unicode combining marks, in
  /// the order that makes comparing strings slowest.
  case combiningMarks = "combining-marks"
  /// Requests of maximum size that lack their last byte, so that decoding fails only at the very
  /// end.
  case garbage

  /// The facts about the network that are needed to build a flood's frames.
  package struct Setting: Sendable {
    let chain: Digest
    let epoch: Epoch
    let expiry: SequenceNumber
    /// The largest sizes of a request and of a query, in bytes.
    let requestBytes: Int
    let queryBytes: Int

    /// `executed` is a recently executed sequence number, from which the requests' expiry is
    /// derived. No frame will be much longer than `limit` bytes.
    package init(
      chain: Digest, epoch: Epoch, executed: SequenceNumber, parameters: Parameters,
      limit: Int = .max
    ) {
      self.chain = chain
      self.epoch = epoch
      expiry = executed.advanced(by: parameters.sessionHorizon / 2)
      requestBytes = min(limit, Int(parameters.requestByteLimit))
      queryBytes = min(limit, Bounds.queryBytes)
    }
  }

  private typealias Command = KeyValueStore.Command
  private static let largeRows: UInt64 = 4

  /// Whether this flood's frames contain valid requests, which the replicas may execute.
  package var hasRequests: Bool {
    switch self {
    case .smallWrites, .largeWrites, .scatteredWrites, .readsInRequests, .newClaims, .knownClaims,
      .repetitions:
      true
    case .forgeries, .rows, .certifiedRanges, .events, .longQueries, .combiningMarks, .garbage:
      false
    }
  }

  /// Builds the flood's frame with the given request or query number. The numbers must increase
  /// from each frame of a signer to the next.
  package func frame(_ number: UInt64, by signer: Signer, in setting: Setting) -> [UInt8] {
    func request(_ number: UInt64, _ operations: [[UInt8]]) -> [UInt8] {
      Call.request(
        Request(
          number: number, expiry: setting.expiry, operations: operations, signer: signer,
          chain: setting.chain)
      ).encoded
    }
    func query(_ mode: Query.Mode, _ content: [UInt8]) -> [UInt8] {
      Call.query(
        Query(
          number: number, mode: mode, knownEpoch: setting.epoch, content: content, signer: signer,
          chain: setting.chain)
      ).encoded
    }
    let scattered = { Command.put(key: Self.scatteredKey(number << 12 | $0), value: [1]).bytes }
    switch self {
    case .smallWrites: return request(number, [scattered(0)])
    case .largeWrites: return request(number, Self.largeWrites(within: setting.requestBytes))
    case .scatteredWrites: return request(number, Self.fill(setting.requestBytes, with: scattered))
    case .readsInRequests:
      let reads = Self.fill(setting.requestBytes) {
        $0 == 0 ? Request.separateCalls : KeyValueStore.values[Self.largeKey($0)].operation
      }
      return request(number, reads)
    case .newClaims:
      let padding = Self.largeWrites(within: setting.requestBytes - 64)
      return request(number, [Self.commandWithClaim(number).bytes] + padding)
    case .knownClaims: return request(number, [Self.commandWithClaim(0).bytes])
    case .repetitions: return request(1, Self.largeWrites(within: setting.requestBytes))
    case .forgeries:
      var frame = request(number, Self.fill(setting.requestBytes, with: scattered))
      frame[frame.count - Signature.byteCount / 2] ^= 1
      return frame
    case .rows:
      let rows = (0..<UInt64(min(512, setting.queryBytes / 32))).map {
        KeyValueStore.values[Self.scatteredKey(number << 12 | $0)].operation
      }
      return query(.fast, Reading.question(for: rows))
    case .certifiedRanges:
      let first = KeyValueStore.values[Self.scatteredKey(number)].range.start
      let range = RowRange(start: first, end: KeyValueStore.values[Self.largeKey(0)].range.start)
      return query(.certified(since: 0), Reading.rows(range: range, limit: .max).question)
    case .events: return query(.attested(since: 0), Reading.events(after: .start).question)
    case .longQueries: return query(.fast, [UInt8](repeating: 0x81, count: setting.queryBytes))
    case .combiningMarks: return query(.fast, Self.combiningMarks(within: setting.queryBytes))
    case .garbage: return request(number, Self.fill(setting.requestBytes) { _ in [1] }).dropLast()
    }
  }

  /// The commands that write one batch of the rows which floods read. Part 0 has the large rows,
  /// and each other part has 512 small ones.
  package static func rows(inPart part: UInt64) -> [KeyValueStore.Command] {
    guard part > 0 else {
      let value = [UInt8](repeating: 7, count: Bounds.rowBytes - 64)
      return (0..<largeRows).map { .put(key: largeKey($0), value: value) }
    }
    return (0..<UInt64(512)).map { .put(key: scatteredKey(part << 12 | $0), value: [1]) }
  }

  /// Finds a command that has a claim. Each `number` gives a different command.
  package static func commandWithClaim(_ number: UInt64) -> KeyValueStore.Command {
    let commands = (0...UInt8.max).lazy.map { Command.swap(key: scatteredKey(number), value: [$0]) }
    return commands.first { !$0.claims.isEmpty } ?? .refutable
  }

  /// Generates as many operations as fit into a request of `bytes` bytes, but at least one.
  private static func fill(_ bytes: Int, with operation: (UInt64) -> [UInt8]) -> [[UInt8]] {
    var operations = [operation(0)]
    var footprint = Request.footprint(of: operations)
    while operations.count < Bounds.operations {
      let next = operation(UInt64(operations.count))
      footprint += Request.footprint(of: [next]) - Request.footprint(of: [])
      guard footprint <= bytes else { break }
      operations.append(next)
    }
    return operations
  }

  private static func largeWrites(within bytes: Int) -> [[UInt8]] {
    let value = [UInt8](repeating: 7, count: min(Bounds.rowBytes - 64, max(1, bytes - 512)))
    return fill(bytes) { Command.put(key: largeKey($0), value: value).bytes }
  }

  /// Builds a CBOR map whose only key is a long string of Unicode combining marks. It is encoded by
  /// hand, because the CBOR encoder refuses such a key.
  private static func combiningMarks(within bytes: Int) -> [UInt8] {
    let count = max(1, bytes - 8) / 4
    let key =
      (String(repeating: "\u{301}", count: count) + String(repeating: "\u{316}", count: count)).utf8
    return [0xA1, 0x7A] + UInt32(key.count).bigEndian.encoded + key + [0xA0]
  }

  /// A key derived from a hash of `number`, so that consecutive numbers give distant keys. The keys
  /// of floods begin with X or Y, which no workload uses.
  private static func scatteredKey(_ number: UInt64) -> [UInt8] {
    [UInt8(ascii: "X")] + (number &* 0x9E37_79B9_7F4A_7C15).encoded.suffix(4)
  }

  private static func largeKey(_ number: UInt64) -> [UInt8] {
    [UInt8(ascii: "Y"), UInt8(ascii: "0") + UInt8(number % largeRows)]
  }
}
