/// A setting of a configuration.
///
/// Scenario files, command options, experiments and help pages are generated from lists of these.
package struct Setting<Root: Sendable>: Sendable {
  package let name: String
  package let help: String
  package let placeholder: String
  package let candidates: Candidates
  /// The heading under which help lists it.
  package fileprivate(set) var group = ""
  /// Whether it may be given several times.
  package private(set) var isRepeatable = false
  package let read: @Sendable (String, inout Root) throws(WitanError) -> Void
  /// The value as text; nil when there is none.
  package let write: @Sendable (Root) -> String?
  /// Takes the value of another configuration.
  package let copy: @Sendable (Root, inout Root) -> Void

  private init<Value>(
    _ name: String, _ kind: ValueKind<Value>, _ help: String,
    set: @escaping @Sendable (inout Root, Value) -> Void,
    write: @escaping @Sendable (Root) -> String?,
    copy: @escaping @Sendable (Root, inout Root) -> Void
  ) {
    self.name = name
    self.help = help
    placeholder = kind.placeholder
    candidates = kind.candidates
    read = { (text, root) throws(WitanError) in set(&root, try kind.parse(text)) }
    self.write = write
    self.copy = copy
  }

  package init<Value>(
    _ name: String, _ path: WritableKeyPath<Root, Value> & Sendable, _ kind: ValueKind<Value>,
    _ help: String
  ) {
    self.init(name, kind, help, get: { $0[keyPath: path] }, set: { $0[keyPath: path] = $1 })
  }

  /// A setting that may have no value.
  package init<Value>(
    _ name: String, _ path: WritableKeyPath<Root, Value?> & Sendable, _ kind: ValueKind<Value>,
    _ help: String
  ) {
    self.init(
      name, kind, help, set: { $0[keyPath: path] = $1 },
      write: { $0[keyPath: path].map(kind.format) },
      copy: { $1[keyPath: path] = $0[keyPath: path] })
  }

  /// A setting that consists of several fields.
  package init<Value>(
    _ name: String, _ kind: ValueKind<Value>, _ help: String,
    get: @escaping @Sendable (Root) -> Value, set: @escaping @Sendable (inout Root, Value) -> Void
  ) {
    self.init(
      name, kind, help, set: set, write: { kind.format(get($0)) }, copy: { set(&$1, get($0)) })
  }

  /// A setting that adds to a list.
  package init<Value>(
    _ name: String, adding path: WritableKeyPath<Root, [Value]> & Sendable,
    _ kind: ValueKind<Value>, _ help: String
  ) {
    self.init(
      name, kind, help, set: { $0[keyPath: path].append($1) }, write: { _ in nil },
      copy: { $1[keyPath: path] = $0[keyPath: path] })
    isRepeatable = true
  }
}

extension Array {
  /// Settings under a heading.
  package static func group<Root>(_ name: String, _ settings: [Setting<Root>]) -> [Setting<Root>]
  where Element == Setting<Root> {
    var settings = settings
    for index in settings.indices { settings[index].group = name }
    return settings
  }
}
