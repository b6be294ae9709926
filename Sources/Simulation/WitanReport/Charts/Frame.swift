import WitanText

/// An axis of a chart.
package struct Axis: Hashable, Sendable {
  /// The quantity and its unit.
  package var title: String
  package var form: NumberForm
  /// The kind of scale; nil to choose one from the data.
  package var kind: Scale.Kind?
  /// Values that must be in the range.
  package var covered: [Double]
  /// Values with labels; empty for round values.
  package var marked: [Double] = []
  /// Labels for categories, which are at 0, 1, 2 and so on.
  package var names: [String] = []

  package init(
    _ title: String, as form: NumberForm = .plain, _ kind: Scale.Kind? = .linear,
    covering covered: [Double] = []
  ) {
    self.title = title
    self.form = form
    self.kind = kind
    self.covered = covered
  }

  /// The scale of a horizontal axis, which starts and ends with the data.
  func across(_ values: [Double]) -> Scale {
    guard names.isEmpty else { return Scale(names: names) }
    let values = values + covered
    let (least, most) = (values.min() ?? 0, values.max() ?? 1)
    let isWide = least > 0 && most / least >= 20
    let scale = Scale(values, kind ?? (isWide ? .logarithmic : .linear), as: form, isRounded: false)
    return marked.isEmpty ? scale : scale.marked(marked, as: form)
  }

  /// The scale of a vertical axis, which includes zero.
  func upwards(_ values: [Double]) -> Scale {
    Scale(values + covered + [0], as: form, isRounded: true, ticks: 4)
  }
}

/// The plot area between two axes.
struct Frame: Sendable {
  let x: Scale
  let y: Scale
  let left: Double
  let right: Double
  let top: Double
  let bottom: Double
  /// The distance of the first and the last value from the ends of the horizontal axis.
  var inset = 0.0

  init(_ size: (width: Double, height: Double), x: Scale, y: Scale) {
    self.x = x
    self.y = y
    left = 12 + (y.ticks.map { Canvas.width(of: $0.text) }.max() ?? 0)
    right = size.width - 14
    top = 24
    bottom = size.height - 38
  }

  func across(_ value: Double) -> Double {
    left + inset + (right - left - 2 * inset) * x.position(value)
  }
  func up(_ value: Double) -> Double { bottom - (bottom - top) * y.position(value) }

  func draw(on canvas: inout Canvas, x across: Axis, y up: Axis, ticksAcross: Bool = true) {
    for tick in y.ticks {
      let height = self.up(tick.value)
      canvas.line(left, height, right, height, tick.value == 0 ? "axis" : "grid")
      canvas.text(tick.text, left - 6, height + 4, "label", .end)
    }
    canvas.text(up.title, 2, 12, "title")
    canvas.text(across.title, right, bottom + 34, "title", .end)
    guard ticksAcross else { return }
    var free = -Double.infinity
    for tick in x.ticks {
      let index = self.across(tick.value)
      canvas.line(index, bottom, index, bottom + 4, "axis")
      // Skip labels that would overlap. The tick stays.
      let half = Canvas.width(of: tick.text) / 2
      guard index - half > free else { continue }
      canvas.text(tick.text, min(index, right - half + 12), bottom + 17, "label", .middle)
      free = index + half + 6
    }
  }
}
