/// Parses constants and function applications, and checks the sorts of their arguments.
extension ScriptReader {
  /// A name, as in `f`, `(_ extract 7 0)`, `(_ is cons)` or `(as nil (List Int))`.
  private struct Identifier {
    let token: ScriptToken
    var indices: [Int] = []
    var isTester = false
    var sort: ScriptSort?
  }

  private typealias Resolved = (text: String, sort: ScriptSort)

  mutating func application() throws(ScriptError) -> ScriptSort {
    let constant = try identifier()
    if constant == nil { try open() }
    guard let head = try constant == nil ? identifier() : constant else { throw expected(.name) }
    // If the function belongs to a theory that isn't accepted, such as strings, report that before
    // parsing the arguments. An error about one of the arguments would be less helpful.
    if function(head.token) == nil, Vocabulary.remedy(for: word(head.token)) != nil {
      throw unknown(head.token)
    }
    if constant == nil, !hasMore { throw expected(.term) }
    let start = output.count
    output.append("")
    let (text, sort) = try resolve(head, constant == nil ? operands() : [])
    guard sort == head.sort ?? sort else { throw misfit(head) }
    output[start] = constant == nil ? "(\(text)" : text
    return sort
  }

  private mutating func identifier() throws(ScriptError) -> Identifier? {
    var identifier: Identifier
    if take(opening: "as") {
      identifier = try Identifier(token: symbol(), sort: sort())
    } else if take(opening: "_") {
      identifier = Identifier(token: try symbol())
      if word(identifier.token) == "is" {
        identifier = Identifier(token: try symbol(), isTester: true)
      } else {
        repeat { identifier.indices.append(try numeral()) } while hasMore
      }
    } else {
      return (take(.symbol) ?? take(.quotedSymbol)).map { Identifier(token: $0) }
    }
    try close()
    return identifier
  }

  private func function(_ token: ScriptToken) -> Script.Function? {
    locals[name(token)]?.last ?? script.functions[name(token)]
  }

  private func misfit(_ head: Identifier) -> ScriptError {
    refusal(.arguments(shown(head.token)), at: head.token)
  }

  private mutating func resolve(
    _ head: Identifier, _ terms: [Parsed]
  ) throws(ScriptError) -> Resolved {
    guard head.indices.isEmpty else { return try indexed(head, terms) }
    if !head.isTester, let function = function(head.token) {
      usedNames += 1
      return try apply(function, head, terms)
    }
    let name = name(head.token)
    if head.isTester || name.starts(with: "is-".utf8) {
      guard let constructor = script.functions[Array(name.dropFirst(head.isTester ? 0 : 3))],
        constructor.selectors != nil
      else { throw unknown(head.token) }
      let tester = Script.Function(
        name: "is-\(constructor.name)", parameters: [constructor.result], result: .bool,
        isOfDatatype: true)
      return try apply(tester, head, terms)
    }
    let word = Vocabulary.aliases[word(head.token)] ?? word(head.token)
    if word == "bv2nat" { return try sumOfBits(head, terms) }
    let sort = try predefined(word, head, terms)
    if word == "*" && terms.count(where: \.hasNames) > 1
      || ["/", "div", "mod"].contains(word) && terms.dropFirst().contains(where: \.hasNames)
    {
      script.isLinear = false
    }
    return (word == "const" ? "(as const \(sort.text))" : word, sort)
  }

  /// Translates `bv2nat`, which converts a bit vector to an integer, into an explicit sum of the
  /// values of its bits. Z3's own implementation of that conversion is unsound.
  private mutating func sumOfBits(
    _ head: Identifier, _ terms: [Parsed]
  ) throws(ScriptError) -> Resolved {
    guard terms.count == 1, case let sort = terms[0].sort, (1...128).contains(sort.width) else {
      throw misfit(head)
    }
    try grow(by: 32 * sort.width)
    let word = newLocal(sort).name
    let bits = (0..<sort.width).map {
      "(ite (= ((_ extract \($0) \($0)) \(word)) #b1) \(UInt128(1) << $0) 0)"
    }
    output[terms[0].place.upperBound] += ")) (+ \(bits.joined(separator: " ")))"
    return ("let ((\(word)", .int)
  }

  private mutating func apply(
    _ function: Script.Function, _ head: Identifier, _ terms: [Parsed]
  ) throws(ScriptError) -> Resolved {
    guard terms.count == function.parameters.count else { throw misfit(head) }
    try grow(by: function.size)
    guard function.isOfDatatype else {
      for (term, sort) in zip(terms, function.parameters) { try convert(term, to: sort) }
      return (function.name, function.result)
    }
    var values: [String: ScriptSort] = [:]
    if let sort = head.sort { function.result.bind(to: sort, in: &values) }
    for (term, sort) in zip(terms, function.parameters) { sort.bind(to: term.sort, in: &values) }
    for (term, sort) in zip(terms, function.parameters) {
      try convert(term, to: instance(of: sort, values))
    }
    let result = try instance(of: function.result, values)
    guard !result.isGeneric else { throw refusal(.ambiguous(shown(head.token)), at: head.token) }
    let isQualified = function.selectors != nil && !result.arguments.isEmpty
    return (isQualified ? "(as \(function.name) \(result.text))" : function.name, result)
  }

  private mutating func predefined(
    _ word: String, _ head: Identifier, _ terms: [Parsed]
  ) throws(ScriptError) -> ScriptSort {
    let first = terms.first?.sort ?? .bool
    let some = 1...Int.max
    let several = 2...Int.max
    let number: ScriptSort = terms.contains { $0.sort == .real } ? .real : .int
    /// Checks that the number of arguments is in `count`, and converts each argument to `sort`.
    /// Returns the sort of the application: `result` if that is given, and otherwise `sort`.
    func all(
      _ count: ClosedRange<Int>, _ sort: ScriptSort?, _ result: ScriptSort? = nil
    ) throws(ScriptError) -> ScriptSort {
      guard count.contains(terms.count), let sort else { throw misfit(head) }
      for term in terms { try convert(term, to: sort) }
      return result ?? sort
    }
    let vector = first.width > 0 ? first : nil
    switch word {
    case "true", "false": return try all(0...0, .bool)
    case "not": return try all(1...1, .bool)
    case "and", "or": return try all(some, .bool)
    case "xor", "=>": return try all(several, .bool)
    case "=", "distinct": return try all(several, first == .int ? number : first, .bool)
    case "+", "-", "*": return try all(some, number)
    case "<", "<=", ">", ">=": return try all(several, number, .bool)
    case "abs": return try all(1...1, number)
    case "/": return try all(several, .real)
    case "div": return try all(several, .int)
    case "mod": return try all(2...2, .int)
    case "to_real": return try all(1...1, .int, .real)
    case "to_int": return try all(1...1, .real, .int)
    case "is_int": return try all(1...1, .real, .bool)
    case _ where Vocabulary.unaryOfBits.contains(word): return try all(1...1, vector)
    case _ where Vocabulary.binaryOfBits.contains(word): return try all(2...2, vector)
    case _ where Vocabulary.associativeOfBits.contains(word): return try all(several, vector)
    case _ where Vocabulary.comparisonsOfBits.contains(word): return try all(2...2, vector, .bool)
    case "bvcomp": return try all(2...2, vector, ScriptSort(width: 1))
    case "concat" where terms.count > 1 && terms.allSatisfy({ $0.sort.width > 0 }):
      return try bits(terms.reduce(0) { $0 + $1.sort.width })
    case "ite" where terms.count == 3:
      try convert(terms[0], to: .bool)
      return try unify([terms[1], terms[2]])
    case "select" where first.head == "Array" && terms.count == 2,
      "store" where first.head == "Array" && terms.count == 3:
      for (term, sort) in zip(terms.dropFirst(), first.arguments) { try convert(term, to: sort) }
      return word == "store" ? first : first.arguments[1]
    case "const" where head.sort?.head == "Array":
      return try all(1...1, head.sort?.arguments[1], head.sort)
    case "concat", "ite", "select", "store", "const": throw misfit(head)
    default: throw unknown(head.token)
    }
  }

  private mutating func indexed(
    _ head: Identifier, _ terms: [Parsed]
  ) throws(ScriptError) -> Resolved {
    let word = word(head.token)
    let indices = head.indices
    let text = "(_ \(word) \(indices.map(String.init).joined(separator: " ")))"
    let isLiteral =
      word.hasPrefix("bv") && word.utf8.count > 2 && word.utf8.dropFirst(2).allSatisfy(\.isDigit)
    guard terms.count == (isLiteral ? 0 : 1), indices.count == (word == "extract" ? 2 : 1) else {
      throw misfit(head)
    }
    if isLiteral { return (text, try bits(indices[0])) }
    let width = terms[0].sort.width
    switch word {
    case "divisible" where indices[0] > 0:
      try convert(terms[0], to: .int)
      output[terms[0].place.upperBound] += " \(indices[0]))"
      return ("= 0 (mod", .bool)
    case _ where width == 0, "extract" where indices[0] >= width: throw misfit(head)
    case "extract": return (text, try bits(indices[0] - indices[1] + 1))
    case "repeat": return (text, try bits(width * indices[0]))
    case "zero_extend", "sign_extend": return (text, try bits(width + indices[0]))
    case "rotate_left", "rotate_right": return (text, terms[0].sort)
    default: throw unknown(head.token)
    }
  }
}
