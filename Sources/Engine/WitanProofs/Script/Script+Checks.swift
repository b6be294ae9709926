extension Script {
  /// The maximum number of `check-sat` commands in a file.
  static let checkLimit = 1_024

  /// One script for each `check-sat` of a text: the commands that `pop` and `reset` have left until then, at
  /// their own lines. A text with a single question stays as it is.
  static func checks(in bytes: [UInt8]) throws(ScriptRefusal) -> [[UInt8]] {
    var reader = try ScriptReader(bytes)
    var active: [(place: Range<Int>, level: Int)] = []
    var level: Int = 0
    var checks: [[Range<Int>]] = []
    var isPlain: Bool = true
    var status: [Range<Int>] = []
    var settings: [Range<Int>] = []
    let checkLimit = min(checkLimit, (1 << 25) / max(1, bytes.count))
    while let start = reader.current?.start {
      let word = try reader.commandName()
      let command = reader.text(word)
      let argument = reader.current.map(reader.text)
      let count = ["push", "pop"].contains(command) && reader.hasMore ? try reader.numeral() : 1
      try reader.skipRest()
      try reader.close()
      let place = start..<reader.tokens[reader.position - 1].end
      switch command {
      case "exit": reader.position = reader.tokens.count
      case "set-info" where argument == ":status": status = [place]
      case "check-sat", "check-sat-assuming":
        guard checks.count < checkLimit else {
          throw reader.refusal(.tooMany(.checks, limit: checkLimit), at: word)
        }
        checks.append(settings + active.map(\.place) + exchange(&status, with: []) + [place])
      case "set-info", "set-option": settings.append(place)
      case "push":
        level = level + count
        isPlain = false
      case "pop", "reset", "reset-assertions":
        if command == "pop", count > level { throw reader.refusal(.misplaced(command), at: word) }
        level = command == "pop" ? level - count : 0
        isPlain = false
        while let last = active.last, command != "pop" || last.level > level { active.removeLast() }
      default: active.append((place, level))
      }
    }
    guard checks.count > (isPlain ? 1 : 0) else { return [bytes] }
    return checks.map { places in
      var text: [UInt8] = []
      var end: Int = 0
      for place in places.sorted(by: { $0.lowerBound < $1.lowerBound }) {
        text += bytes[end..<place.lowerBound].filter { $0 == UInt8(ascii: "\n") } + bytes[place]
        end = place.upperBound
      }
      return text
    }
  }
}
