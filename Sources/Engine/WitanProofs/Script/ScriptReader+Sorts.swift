/// Parses sorts, and the commands that declare or define sorts and datatypes.
extension ScriptReader {
  mutating func sort() throws(ScriptError) -> ScriptSort {
    if take(opening: "_") {
      let token = try symbol()
      guard word(token) == "BitVec" else { throw unknown(token) }
      let sort = try bits(numeral(atMost: ScriptBounds.width, .width))
      try close()
      return sort
    }
    let isApplied = take(.open) != nil
    let token = try symbol(.sort)
    guard
      let pattern = sortParameters[name(token)].map({ .init(arity: 0, sort: $0) }) ?? script.sorts[
        name(token)] ?? Self.predefined[word(token)]
    else { throw unknown(token) }
    let arguments =
      isApplied ? try rest { (reader) throws(ScriptError) in try reader.sort() } : []
    // Check the number of arguments. Within its own declaration, a datatype must also be applied to
    // exactly its own parameters, because Z3 ignores any other arguments there.
    guard arguments.count == pattern.arity,
      !unfinished.contains(pattern.sort.head)
        || arguments == ScriptSort.parameters(sortParameters.count)
    else { throw refusal(.arguments(shown(token)), at: token) }
    // Refuse a datatype that is still being declared as the argument of another sort, as in an
    // array of itself. Z3 handles such nesting wrongly: it finds cycles through arrays that don't
    // exist, and assumes that an empty datatype nested in another one has values.
    if arguments.contains(where: { unfinished.contains($0.head) }) {
      throw refusal(
        .misread(
          "a datatype with \(shown(token)) of itself", remedy: "declare a list of it along with it"),
        at: token)
    }
    let values = zip(ScriptSort.parameters(pattern.arity).map(\.head), arguments)
    return try instance(of: pattern.sort, Dictionary(uniqueKeysWithValues: values))
  }

  private static let predefined: [String: Script.SortPattern] = [
    "Bool": .init(arity: 0, sort: .bool), "Int": .init(arity: 0, sort: .int),
    "Real": .init(arity: 0, sort: .real),
    "Array": .init(arity: 2, sort: ScriptSort("Array", ScriptSort.parameters(2))),
  ]

  func bits(_ width: Int) throws(ScriptError) -> ScriptSort {
    guard width > 0 else { throw refusal(.arguments("BitVec")) }
    guard width <= ScriptBounds.width else {
      throw refusal(.tooMany(.width, limit: ScriptBounds.width))
    }
    return ScriptSort(width: width)
  }

  mutating func instance(
    of sort: ScriptSort, _ values: [String: ScriptSort]
  ) throws(ScriptError) -> ScriptSort {
    guard let result = values.isEmpty ? sort : sort.substituting(values) else {
      throw refusal(.tooMany(.sortBytes, limit: ScriptBounds.sortBytes))
    }
    try grow(by: result.weight / 4)
    return result
  }

  // MARK: Commands

  mutating func sortCommand(_ command: String) throws(ScriptError) {
    defer {
      sortParameters = [:]
      unfinished = []
    }
    switch command {
    case "declare-sort":
      let sort = try addSort(newName(), arity: hasMore ? numeral(atMost: 64) : 0)
      emit(.sort, "(declare-sort \(sort.head) \(sort.arguments.count))")
    case "define-sort":
      let token = try newName()
      try readSortParameters()
      _ = try addSort(token, arity: sortParameters.count, abbreviating: sort())
    case "declare-datatype":
      let token = try newName()
      let start = position
      if take(opening: "par") { try readSortParameters() }
      position = start
      try datatypes([addSort(token, arity: sortParameters.count)], areNamed: false)
    default:
      var sorts = try groups { (reader) throws(ScriptError) in
        try reader.addSort(reader.newName(), arity: reader.numeral(atMost: 64))
      }
      // An empty list of sorts indicates the syntax from before SMT-LIB 2.6, in which each
      // datatype's name precedes its constructors. Collect those names in a first pass.
      let areNamed = sorts.isEmpty
      let start = position
      if areNamed {
        sorts = try groups { (reader) throws(ScriptError) in
          let token = try reader.newName()
          try reader.skipRest()
          return try reader.addSort(token, arity: 0)
        }
        position = start
      }
      try group { (reader) throws(ScriptError) in try reader.datatypes(sorts, areNamed: areNamed)
      }
    }
  }

  private mutating func addSort(
    _ token: ScriptToken, arity: Int, abbreviating other: ScriptSort? = nil
  ) throws(ScriptError) -> ScriptSort {
    let sort =
      other
      ?? ScriptSort(
        "s\(script.spellings.count - script.functions.count)", ScriptSort.parameters(arity))
    guard script.sorts.updateValue(.init(arity: arity, sort: sort), forKey: name(token)) == nil
    else {
      throw refusal(.declaredTwice(shown(token)), at: token)
    }
    if other == nil { script.spellings[sort.head] = text(token) }
    return sort
  }

  private mutating func readSortParameters() throws(ScriptError) {
    let names = try list { (reader) throws(ScriptError) in try reader.newName() }
    guard names.count <= 64 else { throw refusal(.tooMany(.index, limit: 64)) }
    for (token, sort) in zip(names, ScriptSort.parameters(names.count))
    where sortParameters.updateValue(sort, forKey: name(token)) != nil {
      throw refusal(.declaredTwice(shown(token)), at: token)
    }
  }

  /// Parses the constructors of each datatype in `sorts`, and emits one declaration for all of
  /// them. A datatype's constructors look like `((nil) (cons (head Int) (tail List)))`, optionally
  /// within `(par (T) …)`.
  private mutating func datatypes(_ sorts: [ScriptSort], areNamed: Bool) throws(ScriptError) {
    unfinished = Set(sorts.map(\.head))
    var bodies: [String] = []
    for sort in sorts {
      sortParameters = [:]
      let isParametric = take(opening: "par")
      if isParametric { try readSortParameters() }
      guard sortParameters.count == sort.arguments.count else {
        throw refusal(.arguments(script.spelling(sort.head)))
      }
      try open()
      if areNamed { _ = try symbol() }
      let constructors = try rest { (reader) throws(ScriptError) in
        try reader.constructor(of: sort)
      }
      if isParametric { try close() }
      script.constructorCounts[sort.head] = constructors.count
      let body = "(\(constructors.joined(separator: " ")))"
      bodies.append(sort.arguments.isEmpty ? body : "(par (\(sort.arguments.text)) \(body))")
    }
    let heads = sorts.map { "(\($0.head) \($0.arguments.count))" }
    emit(
      .sort,
      "(declare-datatypes (\(heads.joined(separator: " "))) (\(bodies.joined(separator: " "))))")
  }

  private mutating func constructor(of sort: ScriptSort) throws(ScriptError) -> String {
    let isList = take(.open) != nil
    let token = try newName()
    var fields: [Script.Function] = []
    while isList, take(.close) == nil {
      let (token, result) = try group { (reader) throws(ScriptError) in
        try (reader.newName(), reader.sort())
      }
      fields.append(
        try add(token) { .init(name: $0, parameters: [sort], result: result, isOfDatatype: true) })
    }
    let constructor = try add(token) {
      .init(
        name: $0, parameters: fields.map(\.result), result: sort, isOfDatatype: true,
        selectors: fields.map(\.name))
    }
    script.constructors.insert(constructor.name)
    for field in fields { script.selectors[field.name] = (constructor.name, sort.head) }
    return "(\(constructor.name)\(fields.isEmpty ? "" : " ")\(fields.text))"
  }
}
