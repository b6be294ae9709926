import Witan
import WitanDraw

/// An adversary that fuzzes messages: it changes random fields, possibly to values that it has
/// heard elsewhere, and signs the result with its coalition's keys.
///
/// ```
///   a message, reply, answer or call ─▶ WirePart ─▶ Edit ─▶ Forger ─▶ a lie
///                                          └─▶ Hearsay ─┘   digests, signatures
/// ```
///
/// The liar works on the encoding instead of on particular kinds of message, so it attacks a new
/// field as soon as that field is encoded. It tells three forms of lie:
///
/// - A single lie is sent just before the true message.
/// - A habit is one fixed edit that replaces each message of a kind for a while.
/// - An unprompted lie is sent on a timer.
///
/// The first two also apply to the frames of the tunnel, which have no signature.
struct Liar: TunnelAdversary {
  private let kinds: MessageKinds
  private var hearsay = Hearsay()
  /// How many messages the replica has sent of each kind and approximate size.
  private var sent: [Sort: Int] = [:]
  /// The epoch in which each peer last signed.
  private var epochs: [ReplicaID: Epoch] = [:]
  private var character: UInt64 = 0
  /// The kinds of message that are currently replaced by a habit (one fixed edit for all of them).
  /// No unprompted lies of these kinds are sent, since they could reveal what the habit hides.
  private var habitual: Set<StatementKind?> = []
  private var unprompted = 0

  /// Lies are slow to simulate, so they are limited. Habits (repeated edits) apply only to this
  /// many messages of each kind and size, and the timer for unprompted lies fires this many times.
  private static let limit = 120

  init(about kinds: MessageKinds = .all) { self.kinds = kinds }

  // MARK: Lies about its own messages

  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    let (habit, attempts) = plan(for: message, of: message.kind, &context)
    let isBehind =
      kinds.contains(message.kind)
      && epoch(of: audience).map { $0 < message.signed?.statement.epoch ?? 0 } == true
    guard habit != nil || attempts > 0 || isBehind else {
      return context.pass(message, to: audience)
    }
    let outline = WirePart(message)
    // A habit replaces the true message. Try up to six edits for it, because most edits give a
    // message that no verifier accepts.
    if let habit,
      (0..<6).contains(where: { tell(outline, by: habit &+ $0, to: audience, &context) })
    {
      return
    }
    for _ in 0..<attempts {
      let receiver = context.draw.pick(context.others.filter(audience.includes)).map(Audience.one)
      tell(outline, to: context.draw.chance(0.7) ? receiver ?? audience : audience, &context)
    }
    // A receiver in an earlier epoch may be unable to verify the true message. Also send it an
    // unedited copy that is signed for its own epoch.
    if isBehind,
      let same: Message = completed(
        outline, from: outline, for: epoch(of: audience), Draw(seed: context.draw.next()), context)
    {
      context.pass(same, to: audience)
    }
    context.pass(message, to: audience)
  }

  mutating func replaceReply(_ reply: Reply, _ context: inout AdversaryContext) -> Reply? {
    let sent = replace(reply, of: .reply, Packet.Content.reply, &context)
    if sent != reply, sent.body.outcome.isExecuted { impersonateOthers(with: sent, &context) }
    return sent
  }

  /// Sends the client a copy of a reply in each other member's name, signed with the liar's key. A
  /// client may skip the signature check if the connection has authenticated a key. This tests that
  /// it then compares that key with the member named in the reply.
  private func impersonateOthers(with reply: Reply, _ context: inout AdversaryContext) {
    guard let own = context.signer(of: context.id) else { return }
    let statement = reply.statement
    for member in context.members.members where member.id != context.id {
      context.earlyResponses += Reply.signed(
        [reply.body], epoch: statement.epoch, view: statement.view, sequence: statement.sequence,
        by: member.id, with: own, chain: context.chain
      ).map(Packet.Content.reply)
    }
  }

  mutating func replaceAnswer(_ answer: Answer, _ context: inout AdversaryContext) -> Answer? {
    replace(answer, of: .answer, Packet.Content.answer, &context)
  }

  /// These lies can call a result "busy", attach it to another call, put it in another lane or
  /// member's name, and damage or swap the call or response inside.
  mutating func replaceFrame(_ frame: TunnelFrame, _ context: inout AdversaryContext)
    -> [TunnelFrame]
  {
    let (habit, attempts) = plan(for: frame, of: frame.kindOfContent, &context)
    guard habit != nil || attempts > 0 else { return [frame] }
    let outline = WirePart(frame)
    let lies: [TunnelFrame] = (0..<attempts).compactMap { _ in lie(from: outline, &context) }
    return lies + [habit.flatMap { lie(from: outline, by: $0, &context) } ?? frame]
  }

  private mutating func replace<Value: Canonical>(
    _ value: Value, of kind: StatementKind, _ packet: (Value) -> Packet.Content,
    _ context: inout AdversaryContext
  ) -> Value {
    let (habit, attempts) = plan(for: value, of: kind, &context)
    // Don't lie to clients as a former member (`term` is set). A quorum of former members can
    // deceive a client that knows no later epoch, and the protocol doesn't promise otherwise.
    guard habit != nil || attempts > 0, context.term == nil else { return value }
    let outline = WirePart(value)
    for _ in 0..<attempts {
      if let early: Value = lie(from: outline, &context) {
        context.earlyResponses.append(packet(early))
      }
    }
    return habit.flatMap { lie(from: outline, by: $0, &context) } ?? value
  }

  /// Decides how to lie about an outgoing message. `habit` is the seed of an edit that replaces the
  /// message, and stays the same for 16 similar messages. `attempts` is the number of single lies
  /// to try before sending the truth. Messages of a rare kind and size get the most lies.
  private mutating func plan(
    for message: some Canonical, of kind: StatementKind?, _ context: inout AdversaryContext
  ) -> (habit: UInt64?, attempts: Int) {
    let sort = hearsay.add(message, of: kind, &context.draw)
    guard kinds.contains(kind) else { return (nil, 0) }
    sent[sort, default: 0] += 1
    let count = sent[sort, default: 1]
    // A frame's habit is independent of that of the response inside, so it also wraps true ones.
    var habits = Draw(seed: character)
      .split(sort.isTunnelled ? "frame" : "kind", UInt64(kind?.rawValue ?? 0))
      .split("age", UInt64(count / 16))
    let habit = count < Self.limit && habits.chance(sort.size > 2 ? 0.5 : 0.3) ? habits.next() : nil
    if habit == nil { habitual.remove(kind) } else { habitual.insert(kind) }
    // Try more lies about long messages, because they have more fields to change.
    return (
      habit,
      count <= 6 ? 4 * min(sort.size, 6) : context.draw.chance(min(1, 16 / Double(count))) ? 2 : 0
    )
  }

  // MARK: Unprompted lies

  mutating func begin(_ context: inout AdversaryContext) {
    character = context.draw.next()
    context.wake(after: .milliseconds(context.draw.integer(in: 1...100)))
  }

  mutating func receives(_ message: Message, _ context: inout AdversaryContext) -> Bool {
    hearsay.add(message, of: message.kind, &context.draw)
    if let signed = message.signed { epochs[signed.signer] = signed.statement.epoch }
    return true
  }

  mutating func wake(_ context: inout AdversaryContext) {
    unprompted += 1
    if unprompted < Self.limit {
      context.wake(after: .milliseconds(context.draw.integer(in: 1...100)))
    }
    guard let kind = context.draw.pick(kinds.members.filter { !habitual.contains($0) }) else {
      return
    }
    let audience = context.draw.chance(0.5) ? .all : Audience(context.draw.pick(context.others))
    if let message = hearsay.sample(of: kind, &context.draw) as? Message ?? context.invented(kind) {
      let outline = WirePart(message)
      for _ in 0..<4 where tell(outline, to: audience, &context) { break }
    }
    guard kinds.contains(nil), context.draw.chance(0.25),
      let call = context.draw.pick(context.coalition.calls)
    else { return }
    switch context.draw.chance(0.25) ? call : lie(from: WirePart(call), &context) {
    case .request(let request): context.ask(request, of: audience)
    case .query(let query): context.ask(query, of: audience)
    case nil: break
    }
  }

  // MARK: Making a lie

  private func epoch(of audience: Audience) -> Epoch? {
    if case .one(let receiver) = audience { epochs[receiver] } else { nil }
  }

  /// Makes a lie from a message, and returns whether it was sent. Lies that the liar's own verifier
  /// rejects are sent only rarely, because peers would otherwise stop listening to it.
  @discardableResult
  private func tell(
    _ outline: WirePart, by habit: UInt64? = nil, to audience: Audience,
    _ context: inout AdversaryContext
  ) -> Bool {
    guard let message: Message = lie(from: outline, by: habit, for: epoch(of: audience), &context),
      (try? context.verifier.verify(message, from: context.id)) != nil
        || habit == nil && context.draw.chance(0.05)
    else { return false }
    context.pass(message, to: audience)
    return true
  }

  /// Edits `outline` at random, and repairs its digests and signatures. A `habit` is a fixed seed
  /// for these choices. Returns nil if the result can't be decoded.
  private func lie<Value: Canonical>(
    from outline: WirePart, by habit: UInt64? = nil, for epoch: Epoch? = nil,
    _ context: inout AdversaryContext
  ) -> Value? {
    var edited = outline
    var draw = Draw(seed: habit ?? context.draw.next())
    // Half of the habits (edits repeated on many messages) remove a part instead of changing one.
    // Removing it only once would have little effect, because another message would soon supply it.
    if habit == nil || draw.chance(0.5) || !Edit(seed: draw.next()).withhold(from: &edited) {
      repeat { Edit(seed: draw.next()).apply(to: &edited, from: hearsay) } while draw.chance(0.2)
    }
    return completed(edited, from: outline, for: draw.chance(0.9) ? epoch : nil, draw, context)
  }

  private func completed<Value: Canonical>(
    _ edited: consuming WirePart, from outline: WirePart, for epoch: Epoch?, _ draw: Draw,
    _ context: AdversaryContext
  ) -> Value? {
    var forger = Forger(context: context, receiversEpoch: epoch, draw: draw)
    forger.complete(&edited, from: outline)
    return try? Value(decoding: edited.encoded)
  }
}

extension TunnelFrame {
  /// Nil for a call, as for a request that a replica forwards.
  fileprivate var kindOfContent: StatementKind? {
    let content: [UInt8]
    switch self {
    case .response(let response, _): content = response.frame
    case .forwarded(let response, _): content = response
    case .hello, .forward, .call, .refused: return nil
    }
    return (try? Reply(decoding: content)) == nil ? .answer : .reply
  }
}
