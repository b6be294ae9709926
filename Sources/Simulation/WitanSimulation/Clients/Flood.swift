import Witan

/// The frames with which a client causes a node of the store most work. Scenarios send them in
/// virtual time, and a nightly test sends them to real nodes.
public enum Flood: String, CaseIterable, Hashable, Sendable {
  /// Requests with one small write.
  case smallWrites = "small-writes"
  /// Full requests with the largest values.
  case largeWrites = "large-writes"
  /// Full requests with small writes to scattered keys, each of which changes another page.
  case scatteredWrites = "scattered-writes"
  /// Requests that read large rows until their budget ends.
  case readsInRequests = "reads-in-requests"
  /// Full requests, each with a new claim if the scenario has claims.
  case newClaims = "new-claims"
  /// Small requests with the same claim, which the members prove and announce at once.
  case knownClaims = "known-claims"
  /// The same full request again and again.
  case repetitions
  /// Full requests with a wrong signature.
  case forgeries
  /// Latest reads of as many scattered rows as one query may name.
  case rows
  /// Reads of a long range, with its proof.
  case provedRanges = "proved-ranges"
  /// Reads of all events from the first one on.
  case events
  /// Full queries that ask for nothing.
  case longQueries = "long-queries"
  /// Full queries whose only key consists of combining marks, in the order that is slowest to
  /// compare.
  case combiningMarks = "combining-marks"
  /// Full frames that can be decoded up to their last byte.
  case garbage

  /// What a flood needs to know of a network, and of its sender.
  package struct Setting: Sendable {
    let chain: Digest
    let epoch: Epoch
    let expiry: SequenceNumber
    /// The sizes of a full request and query.
    let requestBytes: Int
    let queryBytes: Int

    /// `executed` is a recent block. No frame is much longer than `limit`.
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

  /// Whether the frames have valid requests.
  package var hasRequests: Bool {
    switch self {
    case .smallWrites, .largeWrites, .scatteredWrites, .readsInRequests, .newClaims, .knownClaims,
      .repetitions:
      true
    case .forgeries, .rows, .provedRanges, .events, .longQueries, .combiningMarks, .garbage: false
    }
  }

  /// The frame with a number. The numbers of one signer must increase.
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
    case .provedRanges:
      let first = KeyValueStore.values[Self.scatteredKey(number)].range.start
      let range = RowRange(start: first, end: KeyValueStore.values[Self.largeKey(0)].range.start)
      return query(.certified(since: 0), Reading.rows(range: range, limit: .max).question)
    case .events: return query(.attested(since: 0), Reading.events(after: .start).question)
    case .longQueries: return query(.fast, [UInt8](repeating: 0x81, count: setting.queryBytes))
    case .combiningMarks: return query(.fast, Self.combiningMarks(within: setting.queryBytes))
    case .garbage: return request(number, Self.fill(setting.requestBytes) { _ in [1] }).dropLast()
    }
  }

  /// One part of the rows that floods read. The first has the large ones, and each other has some
  /// hundred small ones.
  package static func rows(inPart part: UInt64) -> [KeyValueStore.Command] {
    guard part > 0 else {
      let value = [UInt8](repeating: 7, count: Bounds.rowBytes - 64)
      return (0..<largeRows).map { .put(key: largeKey($0), value: value) }
    }
    return (0..<UInt64(512)).map { .put(key: scatteredKey(part << 12 | $0), value: [1]) }
  }

  /// A different one for each number.
  package static func commandWithClaim(_ number: UInt64) -> KeyValueStore.Command {
    let commands = (0...UInt8.max).lazy.map { Command.swap(key: scatteredKey(number), value: [$0]) }
    return commands.first { !$0.claims.isEmpty } ?? .refutable
  }

  /// As many operations as fit into a request, and at least one.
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

  /// A CBOR map, built by hand because the encoder refuses it.
  private static func combiningMarks(within bytes: Int) -> [UInt8] {
    let count = max(1, bytes - 8) / 4
    let key =
      (String(repeating: "\u{301}", count: count) + String(repeating: "\u{316}", count: count)).utf8
    return [0xA1, 0x7A] + UInt32(key.count).bigEndian.encoded + key + [0xA0]
  }

  /// The keys of floods begin with letters that no workload uses.
  private static func scatteredKey(_ number: UInt64) -> [UInt8] {
    [UInt8(ascii: "X")] + (number &* 0x9E37_79B9_7F4A_7C15).encoded.suffix(4)
  }

  private static func largeKey(_ number: UInt64) -> [UInt8] {
    [UInt8(ascii: "Y"), UInt8(ascii: "0") + UInt8(number % largeRows)]
  }
}
