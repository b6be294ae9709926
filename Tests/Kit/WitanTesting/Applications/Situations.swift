/// Tells which *situations* a run has reached, without knowing the application.
///
/// A situation is a kind of command or alarm together with the outline of a row that it wrote, or of its result. An
/// *outline* keeps what usually decides a workflow: cases, flags, present fields, small counts, and whether times
/// have passed. It leaves out names and amounts.
struct Situations {
  /// Those since they were last taken, as hashes.
  private var reached: [UInt64] = []
  /// The situation of the last block that changed any rows.
  private var previous: UInt64 = 0

  mutating func take() -> [UInt64] { exchange(&reached, with: []) }

  mutating func add<App>(
    _ effect: BlockEffect, of kind: String, from before: Sandbox<App>, to after: Sandbox<App>
  ) {
    let cause = StateMap.mix(kind.utf8Bytes, into: 0)
    func outline(_ bytes: [UInt8]?) -> [UInt8] {
      bytes.map { Self.outline(of: $0, in: after) } ?? [0xFF]
    }
    var whole = cause
    for result in effect.results {
      switch result {
      case .success(let bytes), .failure(let bytes):
        whole = StateMap.mix(outline(bytes), into: whole)
      case .aborted, .rolledBack: break
      }
    }
    reached.append(whole)
    var tables: [[UInt8]] = []
    for change in effect.rows {
      let table = RowRange(prefix: change.key).prefix
      let old = try? before.deployment.state.value(of: change.key)
      guard old != change.value else { continue }
      reached.append(StateMap.mix(table + outline(old) + outline(change.value), into: cause))
      let operation = table + [old == nil ? 0 : change.value == nil ? 1 : 2]
      if !tables.contains(operation) { tables.append(operation) }
    }
    guard !tables.isEmpty else { return }
    // A step in the middle of another workflow is new, too, even if its own rows are as usual.
    reached.append(StateMap.mix(previous.encoded, into: cause))
    previous = StateMap.mix(Array(tables.joined()), into: whole)
  }

  private static func outline<App>(of bytes: [UInt8], in state: Sandbox<App>) -> [UInt8] {
    var outline: [UInt8] = []
    for item in CBORItem.all(in: bytes).prefix(48) {
      outline.append(item.kind.rawValue)
      switch item.kind {
      case .unsigned where item.argument >= Sandbox<App>.beginning.rawValue:
        outline.append(item.argument > state.now.rawValue ? 4 : 3)
      case .unsigned, .list: outline.append(UInt8(min(2, item.argument)))
      case .simple: outline.append(bytes[item.place.lowerBound])
      // The name of a field or case is a word that no client has chosen.
      case .text
      where item.content.allSatisfy { $0 >= UInt8(ascii: "A") }
        && !state.known.texts.contains(Array(item.content)):
        outline += item.content.prefix(16)
      default: break
      }
    }
    return outline
  }
}
