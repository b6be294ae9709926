import WitanText

/// A histogram. Groups are drawn side by side as shares of their own total, so that groups of
/// different sizes can be compared.
package struct Histogram: Chart {
  package struct Group: Sendable {
    package var name: String
    /// Values with their frequency.
    package var values: [(value: Double, count: Double)]

    package init(name: String, values: [(value: Double, count: Double)]) {
      self.name = name
      self.values = values
    }
  }

  package var title: String
  package var x: Axis
  /// The name of the total.
  package var whole: String
  package var groups: [Group]

  package init(title: String, x: Axis, sharesOf whole: String, groups: [Group]) {
    self.title = title
    self.x = x
    self.whole = whole
    self.groups = groups
  }

  package var key: [KeyEntry] {
    guard groups.count > 1 else { return [] }
    return groups.enumerated().map { KeyEntry(.area(Series.fill($0)), $1.name) }
  }

  private static let mostBars = 28

  /// Bins of equal width, which include their lower bound.
  private struct Bins {
    let step: Step
    let first: Double
    let count: Int
    /// Whether each bin has one integer.
    let isExact: Bool

    init(_ values: [Double]) {
      let (low, high) = (values.min() ?? 0, values.max() ?? 0)
      let isWhole = values.allSatisfy { $0 == $0.rounded() }
      // A single value gets empty bins on both sides, or its bar would fill the chart.
      let margin: Double = low == high ? 4 : 0
      let span = low == high && !isWhole ? low.magnitude : high - low
      var step = Step(atLeast: max(span / Double(Histogram.mostBars), 1e-9))
      if isWhole, step.size < 1 { step = Step(1, 0) }
      self.step = step
      isExact = isWhole && step.size == 1
      let lowest = (low / step.size + 1e-9).rounded(.down)
      first = low < 0 ? lowest - margin : max(0, lowest - margin)
      count = Int(min((high / step.size + 1e-9).rounded(.down) + margin - first, 1_000)) + 1
    }

    func position(of value: Double) -> Int {
      min(max(0, Int((value / step.size + 1e-9).rounded(.down) - first)), count - 1)
    }

    func edge(_ index: Int) -> Double { step.times(first + Double(index)) }
  }

  package func draw(on canvas: inout Canvas) {
    let groups = groups.map { group in group.values.filter { $0.value.magnitude < 1e15 } }
    let bins = Bins(groups.flatMap { $0.map(\.value) })
    let shares = groups.map { values in
      var shares = [Double](repeating: 0, count: bins.count)
      let total = max(values.reduce(0) { $0 + $1.count }, 1e-9)
      for (value, count) in values { shares[bins.position(of: value)] += count / total }
      return shares
    }
    let y = Axis("share of \(whole)", as: .percent)
    let edges = Scale([bins.edge(0), bins.edge(bins.count)], as: x.form, isRounded: false)
    let frame = Frame(size, x: edges, y: y.upwards(shares.flatMap { $0 }))
    frame.draw(on: &canvas, x: x, y: y, ticksAcross: !bins.isExact)
    let width = (frame.right - frame.left) / Double(bins.count)
    let gap = min(width / 6, 4)
    let bar = (width - gap) / Double(max(1, groups.count))
    var free = -Double.infinity
    for bin in 0..<bins.count {
      let left = frame.left + width * Double(bin)
      let low = x.form.text(bins.edge(bin))
      let high = x.form.text(bins.edge(bin + 1))
      for (number, shares) in shares.enumerated() where shares[bin] > 0 {
        let height = frame.up(shares[bin])
        let name = groups.count > 1 ? "\(self.groups[number].name), " : ""
        canvas.box(
          left + gap / 2 + bar * Double(number), height, bar, frame.bottom - height,
          Series.fill(number),
          tip: "\(name)\(bins.isExact ? low : "\(low) to \(high)"): "
            + NumberForm.percent.text(shares[bin]))
      }
      // Integers are below their bars, other bounds between two bars.
      let half = Canvas.width(of: low) / 2
      guard bins.isExact, left + width / 2 - half > free else { continue }
      canvas.text(low, left + width / 2, frame.bottom + 17, "label", .middle)
      free = left + width / 2 + half + 6
    }
  }
}
