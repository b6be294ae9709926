/// Access to single tokens and lists.
extension ScriptReader {
  var current: ScriptToken? { position < tokens.count ? tokens[position] : nil }

  func text(_ token: ScriptToken) -> String {
    String(decoding: bytes[token.start..<token.end], as: UTF8.self)
  }

  /// The name of a symbol. `|x|` and `x` are the same.
  func name(_ token: ScriptToken) -> Script.Name {
    let bar = token.kind == .quotedSymbol ? 1 : 0
    return Array(bytes[token.start + bar..<token.end - bar])
  }

  /// The name for comparisons with predefined ones, which are ASCII.
  func word(_ token: ScriptToken) -> String {
    String(validating: name(token), as: Unicode.ASCII.self) ?? ""
  }

  /// A token for error messages, truncated.
  func shown(_ token: ScriptToken?) -> String {
    guard let token else { return "the end" }
    let text = text(token)
    return text.count <= 40 ? text : text.prefix(40) + "…"
  }

  /// An error at a token, by default the current one.
  func refusal(_ reason: ScriptRefusal.Reason, at token: ScriptToken? = nil) -> ScriptRefusal {
    ScriptRefusal(reason, at: (token ?? current)?.start ?? bytes.count, in: bytes)
  }

  func expected(_ due: ScriptRefusal.Expectation) -> ScriptRefusal {
    if current?.kind == .close, due == .command { return refusal(.unopened) }
    return refusal(.expected(due, found: shown(current)))
  }

  func unknown(_ token: ScriptToken) -> ScriptRefusal {
    let remedy = Vocabulary.remedy(for: word(token))
    return refusal(
      remedy.map { .misread(shown(token), remedy: $0) } ?? .unknown(shown(token)), at: token)
  }

  /// Consumes the current token if it is of a kind.
  mutating func take(_ kind: ScriptToken.Kind) -> ScriptToken? {
    guard let token = current, token.kind == kind else { return nil }
    position += 1
    return token
  }

  /// Consumes an opening parenthesis if a reserved word follows it, and that word.
  mutating func take(opening word: String) -> Bool {
    guard current?.kind == .open, position + 1 < tokens.count, text(tokens[position + 1]) == word
    else { return false }
    position += 2
    return true
  }

  mutating func open() throws(ScriptRefusal) { if take(.open) == nil { throw expected(.opening) } }

  mutating func close() throws(ScriptRefusal) {
    if take(.close) == nil { throw expected(.closing) }
  }

  /// Whether the present list has a further element.
  var hasMore: Bool { current.map { $0.kind != .close } ?? false }

  /// Skips a token or a list.
  mutating func skip() throws(ScriptRefusal) {
    guard take(.open) != nil else { return position += 1 }
    try skipRest()
    try close()
  }

  mutating func skipRest() throws(ScriptRefusal) { while hasMore { try skip() } }

  typealias Parser<Value> = (inout Self) throws(ScriptRefusal) -> Value

  /// The remaining elements of the present list, and its end.
  mutating func rest<Value>(_ element: Parser<Value>) throws(ScriptRefusal) -> [Value] {
    var values: [Value] = []
    while hasMore { values.append(try element(&self)) }
    try close()
    return values
  }

  mutating func list<Value>(_ element: Parser<Value>) throws(ScriptRefusal) -> [Value] {
    try open()
    return try rest(element)
  }

  mutating func group<Value>(_ content: Parser<Value>) throws(ScriptRefusal) -> Value {
    try open()
    let value = try content(&self)
    try close()
    return value
  }

  /// A list whose elements are in parentheses.
  mutating func groups<Value>(_ content: Parser<Value>) throws(ScriptRefusal) -> [Value] {
    try list { (reader) throws(ScriptRefusal) in try reader.group(content) }
  }

  mutating func symbol(
    _ due: ScriptRefusal.Expectation = .name
  ) throws(ScriptRefusal) -> ScriptToken {
    guard let token = take(.symbol) ?? take(.quotedSymbol) else { throw expected(due) }
    return token
  }

  /// Parses a name that the script introduces.
  mutating func newName() throws(ScriptRefusal) -> ScriptToken {
    let token = try symbol()
    guard name(token).count <= ScriptBounds.symbolBytes else {
      throw refusal(.tooMany(.symbolBytes, limit: ScriptBounds.symbolBytes), at: token)
    }
    guard !Vocabulary.reserved.contains(word(token)) else {
      throw refusal(.reservedName(shown(token)), at: token)
    }
    return token
  }

  mutating func numeral(
    atMost limit: Int = ScriptBounds.index, _ quantity: ScriptRefusal.Quantity = .index
  ) throws(ScriptRefusal) -> Int {
    guard let token = take(.numeral) else { throw expected(.numeral) }
    guard let value = Int(text(token)), value <= limit else {
      throw refusal(.tooMany(quantity, limit: limit), at: token)
    }
    return value
  }

  /// Adds to the script's size after expanding definitions, which also bounds the work of reading
  /// it.
  mutating func grow(by size: Int) throws(ScriptRefusal) {
    expansion += size
    guard expansion <= ScriptBounds.expansion else {
      throw refusal(.tooMany(.expansion, limit: ScriptBounds.expansion))
    }
  }
}
