import Testing
import WitanDraw

@testable import WitanReport

struct InterpolationTests {
  @Test func `interpolated values are short, and a logarithmic scale has no zero`() throws {
    let share = try #require(Interpolation(from: "0", to: "0.2"))
    #expect(
      [0, 1 << 62, 1 << 63, .max].map { share.value(at: $0).text } == ["0", "0.05", "0.1", "0.2"])
    let latency = try #require(Interpolation(from: "normal:20ms,5ms", to: "normal:220ms,5ms"))
    #expect(latency.value(at: 1 << 63).text == "normal:120ms,5ms")
    #expect(latency.value(at: 1 << 63).number == 120)
    let whole = try #require(Interpolation(from: "4", to: "1", isWhole: true))
    #expect((0..<4).map { whole.value(at: $0 << 62).text } == ["4", "3", "2", "2"])
    let ratio = try #require(Interpolation(from: "1", to: "100", isLogarithmic: true))
    #expect([0, 1 << 63, .max].map { ratio.value(at: $0).text } == ["1", "10", "100"])
    #expect(Interpolation(from: "0", to: "1", isLogarithmic: true) == nil)
  }

  @Test(arguments: [
    ("20ms", "2s"), ("fixed:1", "uniform:1..2"), ("1", "99999999999999999999"), ("on", "off"),
  ])
  func `texts that differ in more than numbers can't be interpolated`(_ ends: (String, String)) {
    #expect(Interpolation(from: ends.0, to: ends.1) == nil)
  }
}

struct EstimateTests {
  @Test func `95 % of confidence intervals contain the true mean`() throws {
    var draw = Draw(seed: 3)
    var hits = 0
    for _ in 0..<2_000 {
      let values = (0..<6).map { _ in
        Double(draw.sample(.normal(mean: 1_000_000, deviation: 100_000)))
      }
      if try #require(Estimate(values)).range.contains(1_000_000) { hits += 1 }
    }
    #expect((1_870...1_930).contains(hits))
  }

  @Test func `a single value has no margin, and no values have no estimate`() {
    #expect(Estimate([]) == nil)
    #expect(Estimate([4])?.margin == nil && Estimate([4])?.range == 4...4)
    #expect(abs((Estimate([1, 3])?.margin ?? 0) - 12.7062) < 1e-9)
    // Reference values for 21, 40 and 120 degrees of freedom.
    for (freedom, value) in [(21, 2.0796), (40, 2.0211), (120, 1.9799)] {
      #expect(abs(Estimate.student(freedom) - value) < 3e-4)
    }
  }

  @Test func `influential settings are distinguished from irrelevant ones`() {
    var draw = Draw(seed: 5)
    let places = (0..<400).map { _ in (0..<3).map { _ in Double(draw.integer(in: 0...999)) } }
    // The first setting explains most of the variance, the second has a nonlinear effect, the
    // third none.
    let values = places.map { 10 * $0[0] + ($0[1] - 500) * ($0[1] - 500) / 100 }
    let influences = (0..<3).map { dimension in
      Grouping(places.map { $0[dimension] }, isOrdered: true).influence(on: values)
    }
    #expect(influences[0].share > 0.85 && influences[0].rises == true)
    #expect((0.02...0.12).contains(influences[1].share))
    #expect(influences[2].share < 0.03)
    let names = Grouping([0, 1, 0, 1], isOrdered: false).influence(on: [1, 5, 1, 5])
    #expect(names.share == 1 && names.rises == nil)
  }
}
