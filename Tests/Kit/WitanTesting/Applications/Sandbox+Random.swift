extension Sandbox {
  /// A random command, sometimes after a time between a microsecond and years. Its sender and fields mostly come from
  /// one earlier command, so that it continues what that one began.
  public func randomStep(_ draw: inout Draw) throws -> Step<App> {
    var step = try randomStep(ofKind: draw.pick(Kinds<App.Command>().names), &draw)
    step.delay = randomDelay(&draw)
    return step
  }

  func randomStep(ofKind kind: String?, _ draw: inout Draw) throws -> Step<App> {
    let subject = known.pick(&draw)
    let command = try random(App.Command.self, ofKind: kind, following: subject, &draw)
    let keys = clients.map(\.key)
    // A key that was just invited or paid is likely to act next.
    let named = subject?.values(of: PublicKey.self).filter(keys.contains) ?? []
    let involved = draw.chance(0.6) ? draw.pick(named) : nil
    return Step(by: involved ?? draw.pick(keys) ?? PublicKey(), command)
  }

  /// Often leads to a deadline, or to the microsecond beside it.
  func randomDelay(_ draw: inout Draw) -> Duration {
    guard draw.chance(0.15) else { return .zero }
    let deadlines = ([deployment.deadline ?? 0] + known.numbers.map { Timestamp($0) }).filter {
      $0 > now && $0 < now + .days(3_650)
    }
    guard draw.chance(0.6), let deadline = draw.pick(deadlines) else {
      return draw.time(upTo: .days(3_650))
    }
    return deadline - now + .microseconds(draw.integer(in: -1...1))
  }

  /// A value of any `Decodable` type. Keys are those of the clients. Numbers are mostly small, and
  /// sometimes extreme. Values of earlier commands, replies and events recur, so that identifiers match.
  public func random<Value: Decodable>(_ type: Value.Type, _ draw: inout Draw) throws -> Value {
    try random(type, ofKind: nil, following: known.pick(&draw), &draw)
  }

  private func random<Value: Decodable>(
    _ type: Value.Type, ofKind kind: String?, following subject: Precedent?, _ draw: inout Draw
  ) throws -> Value {
    let source = ValueSource(
      draw, keys: clients.map(\.key), now: now, known: known, subject: subject, kind: kind)
    defer { draw = source.draw }
    for attempt in 0..<50 {
      // Another case may be easier to decode.
      let decoder = RandomDecoder(source: source, depth: 0, kind: attempt < 10 ? kind : nil)
      if let value = try? decoder.decode(type) { return value }
    }
    throw PropertyError(
      check: "random",
      "no random \(type) can be decoded; give `attack` a closure that chooses the steps")
  }
}

extension Draw {
  /// A duration. Microseconds, seconds, hours and years are about equally likely.
  public mutating func time(upTo limit: Duration) -> Duration {
    let units: [Duration] = [
      .microseconds(1), .seconds(1), .minutes(1), .hours(1), .days(1), .days(30), .days(365),
    ]
    return min(limit, (pick(units.filter { $0 <= limit }) ?? .zero) * integer(in: 1...10))
  }
}
