import WitanText

/// An option, flag or operand, bound to the field of `Root` that it sets. The field's initial value
/// is the default.
package struct Parameter<Root: Sendable>: Sendable {
  package private(set) var syntax: ParameterSyntax
  /// The default as text, from the initial values.
  package let defaultText: @Sendable (Root) -> String?
  /// Parses a text into the field. A flag ignores the text.
  package let apply: @Sendable (inout Root, String) throws(WitanError) -> Void

  package init(
    syntax: ParameterSyntax, defaultText: @escaping @Sendable (Root) -> String?,
    apply: @escaping @Sendable (inout Root, String) throws(WitanError) -> Void
  ) {
    self.syntax = syntax
    self.defaultText = defaultText
    self.apply = apply
  }
}

extension Parameter {
  private init<Value>(
    _ role: ParameterSyntax.Role, _ name: String?, _ kind: ValueKind<Value>, _ help: String,
    get: @escaping @Sendable (Root) -> Value? = { _ in nil },
    set: @escaping @Sendable (inout Root, Value) -> Void
  ) {
    self.init(
      syntax: ParameterSyntax(
        role: role, name: name ?? kind.placeholder, placeholder: kind.placeholder, help: help,
        candidates: kind.candidates),
      defaultText: { get($0).map(kind.format) },
      apply: { (root, text) throws(WitanError) in set(&root, try kind.parse(text)) })
  }

  /// `--name VALUE` with a default.
  package static func option<Value>(
    _ name: String, _ field: WritableKeyPath<Root, Value> & Sendable, _ kind: ValueKind<Value>,
    _ help: String
  ) -> Parameter {
    Parameter(
      .option, name, kind, help, get: { $0[keyPath: field] }, set: { $0[keyPath: field] = $1 })
  }

  /// `--name VALUE` without a default; `help` describes what happens if it isn't given.
  package static func option<Value>(
    _ name: String, _ field: WritableKeyPath<Root, Value?> & Sendable, _ kind: ValueKind<Value>,
    _ help: String
  ) -> Parameter {
    Parameter(
      .option, name, kind, help, get: { $0[keyPath: field] }, set: { $0[keyPath: field] = $1 })
  }

  /// `--name VALUE`, any number of times.
  package static func repeatable<Value>(
    _ name: String, _ field: WritableKeyPath<Root, [Value]> & Sendable,
    _ kind: ValueKind<Value>, _ help: String
  ) -> Parameter {
    Parameter(.repeatableOption, name, kind, help, set: { $0[keyPath: field].append($1) })
  }

  /// `--name`
  package static func flag(
    _ name: String, _ field: WritableKeyPath<Root, Bool> & Sendable, _ help: String
  ) -> Parameter {
    Parameter(
      syntax: ParameterSyntax(role: .flag, name: name, placeholder: "", help: help),
      defaultText: { _ in nil },
      apply: { (root, _) throws(WitanError) in root[keyPath: field] = true })
  }

  /// A value identified by its position.
  package static func operand<Value>(
    _ field: WritableKeyPath<Root, Value?> & Sendable, _ kind: ValueKind<Value>,
    isRequired: Bool, _ help: String
  ) -> Parameter {
    Parameter(
      .operand(isRequired ? .one : .optional), nil, kind, help, get: { $0[keyPath: field] },
      set: { $0[keyPath: field] = $1 })
  }

  /// All remaining values, in order. Only the last operand may be one of these.
  package static func operands<Value>(
    _ field: WritableKeyPath<Root, [Value]> & Sendable, _ kind: ValueKind<Value>,
    atLeastOne: Bool, _ help: String
  ) -> Parameter {
    Parameter(
      .operand(atLeastOne ? .some : .any), nil, kind, help, set: { $0[keyPath: field].append($1) })
  }

  /// Parses a text into the field. An error begins with `subject`.
  package func parse(
    _ text: String, into root: inout Root, calling subject: String
  ) throws(WitanError) {
    do { try apply(&root, text) } catch {
      throw WitanError("\(subject) \(error.problem)", remedy: error.remedy)
    }
  }

  /// The same parameter, whose value may be a folder from which these files are read.
  package func reading(_ files: String...) -> Parameter {
    var copy = self
    copy.syntax.filesInFolder = files
    return copy
  }

  /// The same parameter for a type that contains a `Root`.
  package func lifted<Outer: Sendable>(
    into field: WritableKeyPath<Outer, Root> & Sendable
  ) -> Parameter<Outer> {
    Parameter<Outer>(
      syntax: syntax,
      defaultText: { defaultText($0[keyPath: field]) },
      apply: { (outer, text) throws(WitanError) in try apply(&outer[keyPath: field], text) })
  }

  /// The same parameter, which also adds the file that it names to `files`.
  func noting(in files: WritableKeyPath<Root, [NamedFile]> & Sendable) -> Parameter {
    guard syntax.candidates == .files else { return self }
    return Parameter(
      syntax: syntax, defaultText: defaultText,
      apply: { (root, text) throws(WitanError) in
        try apply(&root, text)
        root[keyPath: files].append(NamedFile(parameter: syntax, path: text))
      })
  }
}
