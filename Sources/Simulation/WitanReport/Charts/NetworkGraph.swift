/// A network with its partitions at several times. The page's script adds a slider for the time.
package struct NetworkGraph: Chart {
  /// The partitions at one time.
  package struct Moment: Sendable {
    package var name: String
    /// The part of each node, 0 for the largest; nil for nodes that are offline.
    package var parts: [Int?]

    package init(name: String, parts: [Int?]) {
      self.name = name
      self.parts = parts
    }
  }

  package var title: String
  package var note = ""
  package var nodes: [String]
  package var links: [(Int, Int)]
  package var moments: [Moment]
  /// The time that is drawn initially.
  package var shown: Int

  package init(
    title: String, note: String = "", nodes: [String], links: [(Int, Int)],
    moments: [NetworkGraph.Moment], shown: Int
  ) {
    self.title = title
    self.note = note
    self.nodes = nodes
    self.links = links
    self.moments = moments
    self.shown = shown
  }

  /// Smaller parts share a style.
  private static let styles = 6

  package var key: [KeyEntry] {
    let parts = moments.flatMap(\.parts).compactMap { $0 }.max() ?? 0
    let names = ["largest part"] + (0..<parts).prefix(Self.styles - 2).map { "part \($0 + 2)" }
    var entries = names.enumerated().map { KeyEntry(.area("part p\($0)"), $1) }
    if parts >= Self.styles - 1 { entries.append(.init(.area("part p5"), "smaller parts")) }
    return entries + [KeyEntry(.area("part off"), "offline")]
  }

  package var size: (width: Double, height: Double) { (960, 560) }

  private func style(_ part: Int?) -> String {
    part.map { "part p\(min($0, Self.styles - 1))" } ?? "part off"
  }

  /// Links between different parts are drawn faintly.
  package func draw(on canvas: inout Canvas) {
    guard moments.indices.contains(shown) else { return }
    let parts = moments[shown].parts
    let positions = positions
    var whole = SVGPath()
    var cut = SVGPath()
    for (a, b) in links {
      let (from, to) = (positions[a], positions[b])
      if parts[a] != nil, parts[a] == parts[b] {
        whole.move(from.x, from.y)
        whole.line(to.x, to.y)
      } else {
        cut.move(from.x, from.y)
        cut.line(to.x, to.y)
      }
    }
    canvas.path(cut, "link cut")
    canvas.path(whole, "link")
    let radius = nodes.count <= 150 ? 6.0 : nodes.count <= 400 ? 4.5 : 3
    for (index, name) in nodes.enumerated() {
      canvas.dot(
        positions[index].x, positions[index].y, radius: radius, style(parts[index]), tip: name)
    }
  }

  private var positions: [(x: Double, y: Double)] {
    // Links that are cut at times attract weakly, which separates the sides of a partition.
    let steady = links.map { a, b in
      moments.allSatisfy { moment in
        guard let one = moment.parts[a], let other = moment.parts[b] else { return true }
        return one == other
      }
    }
    let layout = GraphLayout(count: nodes.count, links: links, isSteady: steady)
    return layout.positions.map { (x: 20 + 920 * $0.x, y: 20 + 520 * $0.y) }
  }

  /// Data for the slider: links, and the name and the parts of each time.
  package var data: [(name: String, value: String)] {
    guard moments.count > 1 else { return [] }
    let texts = moments.map { moment in
      let letters = moment.parts.map { part in part.map { "\(min($0, Self.styles - 1))" } ?? "-" }
      return "\(moment.name)|\(letters.joined())"
    }
    let pairs = links.map { "\($0) \($1)" }
    return [
      ("network", "\(shown)"), ("moments", texts.joined(separator: "\n")),
      ("links", pairs.joined(separator: ",")),
    ]
  }
}
