import Witan

/// Linearisability, as an application's callers see it: each call takes effect at one moment
/// between its beginning and its end.
///
/// ``StateChecker`` compares each result with the block that it names. The agreed order is then a
/// linearisation if each call follows all that had ended when it began. For the store, an order is
/// also searched for each key (see `RegisterHistory`), without any sequence numbers. Proved reads
/// may be stale.
package struct LinearisabilityChecker: Checker {
  private struct OpenCall {
    let call: ClientCall
    let name: UInt64
    /// The latest block of any call that had ended when this one began.
    let before: SequenceNumber
    /// The rows that it touches.
    var keys: [[UInt8]] = []
  }

  package var context: CheckerContext
  package private(set) var findings = Findings()
  private var histories: [[UInt8]: RegisterHistory] = [:]
  private var calls: [CallName: OpenCall] = [:]
  private var names: UInt64 = 0
  private let honest: Set<PublicKey>
  private var latest: SequenceNumber = 0
  package private(set) var checked = 0

  package init(_ context: CheckerContext) {
    self.context = context
    honest = Set(context.clients)
  }

  package mutating func observe(_ observation: Observation) {
    switch observation.event {
    case .called(let call, let tag) where call.provedAfter == nil && call != .governance:
      names += 1
      var open = OpenCall(call: call, name: names, before: latest)
      for (key, action) in context.isOfStore ? Self.effects(of: call) : [] {
        histories[key, default: RegisterHistory()].begin(names, action)
        open.keys.append(key)
      }
      calls[CallName(client: observation.node, tag: tag)] = open
    case .finished(let finished):
      guard
        let open = calls.removeValue(forKey: CallName(client: observation.node, tag: finished.tag))
      else { return }
      end(open, finished.result, observation)
    default: break
    }
  }

  /// A request of an unknown or hostile client runs: its writes may take effect from now on.
  mutating func record(stray request: Request) {
    guard context.isOfStore, !honest.contains(request.client) else { return }
    // Separate calls may fail or be sent again one by one, so any of their writes may be the last.
    for commands in request.hasSeparateCalls ? request.commands.map({ [$0] }) : [request.commands] {
      names += 1
      for (key, action) in Self.effects(of: ClientCall(.commands(commands))) {
        histories[key, default: RegisterHistory()].begin(names, action)
      }
    }
  }

  private mutating func end(
    _ open: OpenCall, _ result: Result<CallOutcome, ClientFailure>, _ observation: Observation
  ) {
    switch result {
    case .success(let outcome) where outcome.results.contains(where: \.isOverBudget):
      for key in open.keys { histories[key]?.cancel(open.name) }
    case .success(let outcome): settle(open, outcome, observation)
    case .failure(let failure) where open.call.isRead || failure.effect == .willNeverRun:
      for key in open.keys { histories[key]?.cancel(open.name) }
    // It may have taken effect, or still do.
    case .failure: break
    }
  }

  private mutating func settle(
    _ open: OpenCall, _ outcome: CallOutcome, _ observation: Observation
  ) {
    checked += 1
    let seen = open.keys.isEmpty ? [:] : Self.values(seenBy: open.call, in: outcome)
    for key in open.keys where histories[key]?.end(open.name, seen[key]) == false {
      let answer = seen[key].map { "\($0.prefix(8))…" } ?? "of a write"
      return findings.add(
        .linearisability, at: observation, outcome.block,
        detail: "no order explains the answer \(answer) for row \(key)")
    }
    latest = max(latest, outcome.block)
    guard outcome.block < (open.call.isRead ? open.before : open.before.next) else { return }
    findings.add(
      .linearisability, at: observation, outcome.block,
      detail: "the call began after one in block \(open.before) had ended")
  }

  // MARK: The store's calls

  /// The effect of a call on each row: the last value written, or a read. An absent value is empty.
  private static func effects(of call: ClientCall) -> [(
    key: [UInt8], action: RegisterHistory.Action
  )] {
    switch call.kind {
    case .row(let key): return [(key, .read)]
    case .read(.rows(let range, _), _) where range.end == range.start + [0]:
      return [(range.start, .read)]
    case .commands(let commands):
      var effects: [(key: [UInt8], action: RegisterHistory.Action)] = []
      for command in commands.compactMap({ KeyValueStore.Command($0) }) where !command.isSignal {
        let key = KeyValueStore.values[command.entry.key].key
        effects.removeAll { $0.key == key }
        effects.append((key, .write(command.entry.value ?? [])))
      }
      return effects
    default: return []
    }
  }

  /// The values that rows had before a call, as far as its results show them.
  private static func values(
    seenBy call: ClientCall, in outcome: CallOutcome
  ) -> [[UInt8]: [UInt8]] {
    func value(_ result: CallResult?) -> [UInt8] {
      (try? result?.get(or: Never.self) as [UInt8]?) ?? []
    }
    switch call.kind {
    case .row(let key): return [key: value(outcome.results.first)]
    case .read(.rows(let range, _), _):
      let list = try? outcome.value(or: Never.self) as RowList
      return [range.start: value(list?.values.first.map(CallResult.success))]
    case .commands(let commands):
      var seen: [[UInt8]: [UInt8]] = [:]
      // Only the first command for a row sees the earlier value.
      for (bytes, result) in zip(commands, outcome.results).reversed() {
        guard let command = KeyValueStore.Command(bytes) else { continue }
        seen[KeyValueStore.values[command.entry.key].key] =
          if case .swap = command { value(result) } else { nil }
      }
      return seen
    default: return [:]
    }
  }
}

extension CallResult {
  fileprivate var isOverBudget: Bool {
    if case .aborted(.overBudget) = self { true } else { false }
  }
}
