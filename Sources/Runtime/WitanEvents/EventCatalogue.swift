import WitanText

/// The names of some kinds of event, and of their fields. Files and queries need them.
public struct EventCatalogue: Sendable {
  /// The names of one kind. A field without a name isn't used by the kind.
  public struct Layout: Hashable, Sendable {
    public let name: String
    package let value: String?
    package let detail: String?
    package let extra: String?

    public init(_ name: String, value: String? = nil, detail: String? = nil, extra: String? = nil) {
      self.name = name
      self.value = value
      self.detail = detail
      self.extra = extra
    }
  }

  /// By the number of the kind.
  private var layouts = [Layout?](repeating: nil, count: 256)

  init() {}

  /// This catalogue with further kinds.
  public func adding(_ kinds: KeyValuePairs<EventKind, Layout>) -> EventCatalogue {
    var catalogue = self
    for (kind, layout) in kinds { catalogue.layouts[Int(kind.rawValue)] = layout }
    return catalogue
  }

  /// Its kinds, in the order of their numbers.
  public var kinds: [EventKind] { (UInt8.min...UInt8.max).map(EventKind.init).filter(contains) }

  package func contains(_ kind: EventKind) -> Bool { layouts[Int(kind.rawValue)] != nil }

  /// A kind that the catalogue lacks is named by its number.
  public subscript(kind: EventKind) -> Layout {
    layouts[Int(kind.rawValue)] ?? Layout("KIND_\(kind.rawValue)")
  }

  package var names: [String] { layouts.compactMap { $0?.name } }

  /// The kind of this name, in any case.
  package func kind(named text: String) throws(WitanError) -> EventKind {
    let name = text.uppercased()
    guard let kind = kinds.first(where: { self[$0].name == name }) else {
      let guess = Suggestion.nearest(to: text, among: names)
      throw WitanError("isn't a kind of event", remedy: "did you mean \(guess ?? "EXECUTED")?")
    }
    return kind
  }
}
