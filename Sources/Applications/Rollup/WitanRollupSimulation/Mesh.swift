import WitanDraw

/// The gossip network of validators: mesh links, and lazy links that carry announcements only.
///
/// Nodes that accept connections choose their neighbours first, then those behind a NAT. A node
/// connects until it has D links, and accepts connections until it has D_high.
struct Mesh: Sendable {
  /// A link as seen from one end.
  struct Link: Sendable {
    let end: Int32
    /// The latency in microseconds.
    let delay: UInt32
  }

  /// Links in one array. Those of node `n` are from `starts[n]` to `starts[n + 1]`.
  struct Rows: Sendable {
    private(set) var starts: [Int32] = [0]
    private(set) var links: [Link] = []

    init(_ lists: [[Int32]], delay: (Int, Int32) -> UInt32) {
      for (node, list) in lists.enumerated() {
        links += list.map { Link(end: $0, delay: delay(node, $0)) }
        starts.append(Int32(links.count))
      }
    }

    subscript(node: Int) -> ArraySlice<Link> {
      links[Int(starts[node])..<Int(starts[node + 1])]
    }

    /// Keeps the links between pairs of nodes that satisfy a condition.
    func filtered(_ isKept: (Int, Int) -> Bool) -> Rows {
      var rows = Rows([]) { _, _ in 0 }
      rows.starts.reserveCapacity(starts.count)
      rows.links.reserveCapacity(links.count)
      for node in 0..<starts.count - 1 {
        for link in self[node] where isKept(node, Int(link.end)) { rows.links.append(link) }
        rows.starts.append(Int32(rows.links.count))
      }
      return rows
    }

    func withUnsafeLinks(
      _ body: (UnsafeBufferPointer<Int32>, UnsafeBufferPointer<Link>) -> Void
    ) {
      starts.withUnsafeBufferPointer { starts in
        links.withUnsafeBufferPointer { body(starts, $0) }
      }
    }
  }

  private(set) var rows: Rows
  private(set) var lazy: Rows
  /// The lowest latency.
  private(set) var shortest: UInt32
  /// The number of online nodes.
  private(set) var present: Int
  private let sizes: RollupScenario.MeshSizes
  private let isPrivate: [Bool]
  private let delay: @Sendable (Int, Int32) -> UInt32
  private var draw: Draw

  init(
    count: Int, sizes: RollupScenario.MeshSizes, isPrivate: [Bool], latency: Distribution,
    floor: UInt64,
    draw: Draw
  ) {
    var draw = draw.split("mesh")
    present = count
    let lists = Self.dial(count: count, sizes: sizes, isPrivate: isPrivate, &draw)
    var lazyLists = [[Int32]](repeating: [], count: count)
    for node in 0..<count where count > 1 {
      var attempts = 4 * sizes.lazy
      while lazyLists[node].count < sizes.lazy, attempts > 0 {
        attempts -= 1
        let other = Int32(draw.integer(in: 0...count - 1))
        guard other != node, !lists[node].contains(other), !lazyLists[node].contains(other) else {
          continue
        }
        lazyLists[node].append(other)
      }
    }
    let pairs = Dice(draw.split("latency"))
    let delay = { @Sendable (a: Int, b: Int32) -> UInt32 in
      let low = min(a, Int(b))
      let high = max(a, Int(b))
      let word = pairs.narrowed(to: UInt64(low)).word(UInt64(high))
      return UInt32(clamping: max(floor, latency.sample(word), 1))
    }
    rows = Rows(lists, delay: delay)
    lazy = Rows(lazyLists, delay: delay)
    shortest = (rows.links + lazy.links).map(\.delay).min() ?? .max
    self.sizes = sizes
    self.isPrivate = isPrivate
    self.delay = delay
    self.draw = draw
  }

  private static func dial(
    count: Int, sizes: RollupScenario.MeshSizes, isPrivate: [Bool], _ draw: inout Draw
  ) -> [[Int32]] {
    var lists = [[Int32]](repeating: [], count: count)
    let open = (0..<count).filter { !isPrivate[$0] }
    let hidden = (0..<count).filter { isPrivate[$0] }
    for node in draw.shuffled(open) + draw.shuffled(hidden) {
      // Limit the number of attempts: a small network may have no other node left.
      var attempts = 8 * sizes.degree + 16
      while lists[node].count < sizes.degree, attempts > 0, let other = draw.pick(open) {
        attempts -= 1
        // Open nodes leave room for links from nodes behind a NAT.
        let most = isPrivate[node] ? sizes.high : sizes.degree
        guard other != node, lists[other].count < most,
          !lists[node].contains(Int32(other))
        else { continue }
        lists[node].append(Int32(other))
        lists[other].append(Int32(node))
      }
    }
    return lists
  }

  /// Has each node with fewer than D_low working links graft others until it has D, and returns the
  /// new links. Links to absent nodes stay, and work again when those return.
  mutating func repair(among isOnline: [Bool], sides: [UInt64]) -> [(node: Int, link: Link)] {
    let working = among(isOnline, sides: sides).rows
    var counts = isOnline.indices.map { working[$0].count }
    let online = isOnline.indices.filter { isOnline[$0] }
    guard online.contains(where: { counts[$0] < sizes.low }) else { return [] }
    var lists = isOnline.indices.map { rows[$0].map(\.end) }
    var added = [(node: Int, link: Link)]()
    for node in online where counts[node] < sizes.low {
      for other in draw.shuffled(online)
      where counts[node] < sizes.degree && counts[other] < sizes.high && other != node {
        guard !isPrivate[node] || !isPrivate[other], sides.isEmpty || sides[node] == sides[other],
          !lists[node].contains(Int32(other))
        else { continue }
        for (from, to) in [(node, other), (other, node)] {
          lists[from].append(Int32(to))
          counts[from] += 1
        }
        added.append((node, Link(end: Int32(other), delay: delay(node, Int32(other)))))
      }
    }
    rows = Rows(lists, delay: delay)
    shortest = added.reduce(shortest) { min($0, $1.link.delay) }
    return added
  }

  /// The links between online nodes on the same side of all partitions.
  func among(_ isOnline: [Bool], sides: [UInt64] = []) -> Mesh {
    func works(_ a: Int, _ b: Int) -> Bool {
      isOnline[a] && isOnline[b] && (sides.isEmpty || sides[a] == sides[b])
    }
    var mesh = self
    mesh.rows = rows.filtered(works)
    mesh.lazy = lazy.filtered(works)
    mesh.present = isOnline.count { $0 }
    return mesh
  }

  /// The number of connected components among online nodes, and the size of the largest.
  func parts(_ isOnline: [Bool]) -> (count: Int, largest: Int) {
    var seen = isOnline.map { !$0 }
    var count = 0
    var largest = 0
    for start in seen.indices where !seen[start] {
      seen[start] = true
      var stack = [start]
      var size = 0
      while let node = stack.popLast() {
        for link in rows[node] where !seen[Int(link.end)] {
          seen[Int(link.end)] = true
          stack.append(Int(link.end))
        }
        size += 1
      }
      count += 1
      largest = max(largest, size)
    }
    return (count, largest)
  }
}
