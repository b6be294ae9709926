import WitanEvents

/// The names of all kinds and their fields as UTF-8, with a lookup by name.
struct KindNames: Sendable {
  struct Entry: Sendable {
    let kind: EventKind
    let name: [UInt8]
    /// The JSON key of each field.
    let keys: [[UInt8]]
    /// A bit for each field that is written even if it is zero.
    let needed: UInt8

    fileprivate init(_ kind: EventKind) {
      let layout = kind.layout
      let numbers: [(field: EventField, name: String?)] = [
        (.value, layout.value), (.detail, layout.detail), (.hops, layout.hops),
      ]
      var keys = EventField.allCases.map(\.column)
      var needed = EventField.time.bit | EventField.kind.bit
      for case (let field, let name?) in numbers {
        keys[field.rawValue] = name
        needed |= field.bit
      }
      self.kind = kind
      self.name = Array(layout.name.utf8)
      self.keys = keys.map { Array($0.utf8) }
      self.needed = needed
    }

    /// Fields with a name are always written, others unless they are zero.
    func shows(_ field: EventField, _ number: some FixedWidthInteger) -> Bool {
      number != 0 || needed & field.bit != 0
    }
  }

  static let all = KindNames()

  /// By raw value of the kind.
  let needed: [UInt8]
  private let entries: [Entry]
  /// The index in `entries` by raw value of the kind.
  private let places: [UInt8]
  /// The index in `entries` by hash of the name.
  private let digests: [UInt64: Int]

  private init() {
    entries = EventKind.allCases.map(Entry.init)
    var places = [UInt8](repeating: 0, count: 256)
    var needed = places
    for (place, entry) in entries.enumerated() {
      needed[Int(entry.kind.rawValue)] = entry.needed
      places[Int(entry.kind.rawValue)] = UInt8(truncatingIfNeeded: place)
    }
    self.places = places
    self.needed = needed
    digests = Dictionary(
      entries.enumerated().map { ($1.name.withUnsafeBytes(Self.digest), $0) },
      uniquingKeysWith: { first, _ in first })
  }

  subscript(kind: EventKind) -> Entry { entries[Int(places[Int(kind.rawValue)])] }

  func entry(named name: UnsafeRawBufferPointer) -> Entry? {
    guard let place = digests[Self.digest(name)], name.elementsEqual(entries[place].name) else {
      return nil
    }
    return entries[place]
  }

  /// FNV-1a.
  private static func digest(_ name: UnsafeRawBufferPointer) -> UInt64 {
    name.reduce(0xcbf2_9ce4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
  }
}
