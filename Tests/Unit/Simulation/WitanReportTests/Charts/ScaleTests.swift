import Testing

@testable import WitanEvents
@testable import WitanReport

struct ScaleTests {
  private func texts(_ scale: Scale) -> [String] { scale.ticks.map(\.text) }

  @Test func `ticks are round values`() {
    #expect(texts(Scale([0, 0.7], isRounded: true)) == ["0.0", "0.2", "0.4", "0.6", "0.8"])
    #expect(texts(Scale([0, 1_234], isRounded: true)) == ["0", "500", "1,000", "1,500"])
    #expect(texts(Scale([3, 41], isRounded: false)) == ["10", "20", "30", "40"])
    #expect(
      texts(Scale([0, 0.03], as: .percent, isRounded: true)) == ["0 %", "1 %", "2 %", "3 %"])
    #expect(Scale([0, 0.3], isRounded: true).ticks.map(\.value) == [0, 0.1, 0.2, 0.3])
  }

  @Test func `a scale maps values to positions within the axis`() {
    let linear = Scale([10, 30], isRounded: false)
    #expect(linear.position(10) == 0 && linear.position(20) == 0.5 && linear.position(99) == 1)
    let ratios = Scale([1, 100], .logarithmic, isRounded: false)
    #expect(abs(ratios.position(10) - 0.5) < 1e-5)
    #expect(texts(ratios) == ["1", "2", "5", "10", "20", "50", "100"])
    // A single value and no values have a scale as well.
    #expect(Scale([5], isRounded: true).position(5) == 1)
    #expect(Scale([], isRounded: true).position(0) == 0)
    #expect(Scale([0, .nan, .infinity, 4], isRounded: true).range == 0...4)
    #expect(Scale.log2(8) == 3 && Scale.log2(0.25) == -2)
    #expect(abs(Scale.log2(10) - 3.321928094887) < 2e-6)
  }

  @Test func `coordinates have a deterministic format`() {
    #expect(
      [0, 1, -1, 0.05, 12.34, 12.36, 1_234_567.8, .nan].map(Canvas.number) == [
        "0", "1", "-1", "0.1", "12.3", "12.4", "1234567.8", "0",
      ])
    var outline = SVGPath()
    outline.move(10, 20)
    outline.line(10.5, 19)
    outline.box(0, 0, 5, 5)
    outline.line(1, 1)
    #expect(outline.data == "m10 20l0.5-1m-10.5-19h5v5h-5zl1 1")
  }
}
