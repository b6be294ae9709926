/// Access to single tokens and lists.
extension ScriptReader {
  var current: ScriptToken? { position < tokens.count ? tokens[position] : nil }

  func text(_ token: ScriptToken) -> String {
    String(decoding: bytes[token.start..<token.end], as: UTF8.self)
  }

  /// The name of a symbol without its quoting bars, because `|x|` and `x` are the same symbol.
  func name(_ token: ScriptToken) -> Script.Name {
    let bar = token.kind == .quotedSymbol ? 1 : 0
    return Array(bytes[token.start + bar..<token.end - bar])
  }

  /// A symbol's name as a string, for comparing it with predefined names. Those are all ASCII, so
  /// any other name yields the empty string.
  func word(_ token: ScriptToken) -> String {
    String(validating: name(token), as: Unicode.ASCII.self) ?? ""
  }

  /// The text of a token for an error message, truncated to 40 characters.
  func shown(_ token: ScriptToken?) -> String {
    guard let token else { return "the end" }
    let text = text(token)
    return text.count <= 40 ? text : text.prefix(40) + "…"
  }

  /// An error at a token, by default the current one.
  func refusal(_ reason: ScriptError.Reason, at token: ScriptToken? = nil) -> ScriptError {
    ScriptError(reason, at: (token ?? current)?.start ?? bytes.count, in: bytes)
  }

  func expected(_ due: ScriptError.Expectation) -> ScriptError {
    if current?.kind == .close, due == .command { return refusal(.unopened) }
    return refusal(.expected(due, found: shown(current)))
  }

  func unknown(_ token: ScriptToken) -> ScriptError {
    let remedy = Vocabulary.remedy(for: word(token))
    return refusal(
      remedy.map { .misread(shown(token), remedy: $0) } ?? .unknown(shown(token)), at: token)
  }

  /// Consumes and returns the current token if it is of the given kind. Otherwise returns nil.
  mutating func take(_ kind: ScriptToken.Kind) -> ScriptToken? {
    guard let token = current, token.kind == kind else { return nil }
    position += 1
    return token
  }

  /// If the next two tokens are an opening parenthesis and `word`, consumes both and returns true.
  mutating func take(opening word: String) -> Bool {
    guard current?.kind == .open, position + 1 < tokens.count, text(tokens[position + 1]) == word
    else { return false }
    position += 2
    return true
  }

  mutating func open() throws(ScriptError) { if take(.open) == nil { throw expected(.opening) } }

  mutating func close() throws(ScriptError) {
    if take(.close) == nil { throw expected(.closing) }
  }

  /// Whether the list that is being parsed has another element before its closing parenthesis.
  var hasMore: Bool { current.map { $0.kind != .close } ?? false }

  /// Skips a token or a list.
  mutating func skip() throws(ScriptError) {
    guard take(.open) != nil else { return position += 1 }
    try skipRest()
    try close()
  }

  mutating func skipRest() throws(ScriptError) { while hasMore { try skip() } }

  typealias Parser<Value> = (inout Self) throws(ScriptError) -> Value

  /// Parses the remaining elements of the current list, and consumes its closing parenthesis.
  mutating func rest<Value>(_ element: Parser<Value>) throws(ScriptError) -> [Value] {
    var values: [Value] = []
    while hasMore { values.append(try element(&self)) }
    try close()
    return values
  }

  mutating func list<Value>(_ element: Parser<Value>) throws(ScriptError) -> [Value] {
    try open()
    return try rest(element)
  }

  mutating func group<Value>(_ content: Parser<Value>) throws(ScriptError) -> Value {
    try open()
    let value = try content(&self)
    try close()
    return value
  }

  /// Parses a list whose elements are each in parentheses, such as `((x Int) (y Int))`.
  mutating func groups<Value>(_ content: Parser<Value>) throws(ScriptError) -> [Value] {
    try list { (reader) throws(ScriptError) in try reader.group(content) }
  }

  mutating func symbol(
    _ due: ScriptError.Expectation = .name
  ) throws(ScriptError) -> ScriptToken {
    guard let token = take(.symbol) ?? take(.quotedSymbol) else { throw expected(due) }
    return token
  }

  /// Parses a name that the script introduces.
  mutating func newName() throws(ScriptError) -> ScriptToken {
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
    atMost limit: Int = ScriptBounds.index, _ quantity: ScriptError.Quantity = .index
  ) throws(ScriptError) -> Int {
    guard let token = take(.numeral) else { throw expected(.numeral) }
    guard let value = Int(text(token)), value <= limit else {
      throw refusal(.tooMany(quantity, limit: limit), at: token)
    }
    return value
  }

  /// Adds `size` to the size that the script would have with all definitions expanded, and throws
  /// if that exceeds the limit. The same limit bounds the work of parsing the script.
  mutating func grow(by size: Int) throws(ScriptError) {
    expansion += size
    guard expansion <= ScriptBounds.expansion else {
      throw refusal(.tooMany(.expansion, limit: ScriptBounds.expansion))
    }
  }
}
