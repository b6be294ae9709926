import Testing

@testable import WitanEvents
@testable import WitanReport

/// A chart of each kind, with the number of paths, boxes and dots that it must have.
enum ChartSample {
  static let line = LineChart(
    title: "a < b", x: Axis("n"), y: Axis("ms"),
    lines: [
      .init(name: "one", points: [.init(x: 1, y: 2), .init(x: 2, y: 8, range: 6...9)]),
      .init(name: "two", points: []),
    ], limits: [.height("required", 5), .position("deadline", 1.5)])
  static let histogram = Histogram(
    title: "runs", x: Axis("length"), sharesOf: "runs",
    groups: [
      .init(name: "here", values: [(1, 3), (2, 1)]), .init(name: "there", values: [(4, 10)]),
    ])
  static let heat = HeatMap(
    title: "who", axes: ("validator", "slot"), rows: ["a", "b"], columns: ["1", "2", "3"],
    values: [0, 1, nil, 0.5, 1, 1], as: .percent, colors: .verdict)
  static let network = NetworkGraph(
    title: "parts", nodes: (0..<6).map { "node \($0)" },
    links: [(0, 1), (1, 2), (2, 3), (3, 4), (4, 5)],
    moments: [
      .init(name: "before", parts: [0, 0, 0, 0, 0, 0]),
      .init(name: "after", parts: [0, 0, 0, 1, 1, nil]),
    ], shown: 1)
  static let timeline = LaneChart(
    title: "slots", x: Axis("s"), lanes: ["up", "down"], kinds: ["fine", "not"],
    entries: [
      .init(lane: 0, from: 0, until: 4, kind: 0, tip: "long"), .init(lane: 1, from: 5, kind: 1),
      .init(lane: 7, from: 0, kind: 0),
    ])

  static let all: [any Chart] = [line, histogram, heat, network, timeline]
}

struct ChartTests {
  private func count(_ mark: String, in chart: any Chart) -> Int {
    chart.svg.split(separator: "<").count { $0.contains(mark) }
  }

  @Test func `equal lines are drawn once and named together`() {
    let lines = [("a", 5.0), ("b", 9), ("c", 5.01)].map { name, height in
      LineChart.Line(name: name, points: [.init(x: 0, y: 1), .init(x: 1, y: height)])
    }
    let chart = LineChart(title: "", x: Axis("s"), y: Axis("ms"), lines: lines)
    #expect(chart.key.map(\.meaning) == ["a ≈ c", "b"])
    #expect(chart.svg.contains("line s1 d1") && !chart.svg.contains("line s2"))
  }

  @Test func `an interval has only possible values`() {
    let share = Figure("failed", "failed", .share)
    #expect(share.text(Estimate([0, 0.625])) == "31.3 % (0 % to 100 %)")
    #expect(share.text(Estimate(Array(repeating: 0.01, count: 7))) == "1.00 %")
    #expect(Figure("profit", "profit", .gain).text(Estimate([-1, -3])) == "-2 ± 12.7")
  }

  @Test func `a line chart has markers, confidence intervals and limits`() {
    let chart = ChartSample.line
    #expect(count("class=\"fill s0\"", in: chart) == 2)
    #expect(count("class=\"line s0 d0\"", in: chart) == 1)
    #expect(count("class=\"whisker s0\"", in: chart) == 1)
    #expect(count("class=\"limit\"", in: chart) == 2)
    // The axis ends with a round value above the maximum, and starts with zero.
    #expect(chart.svg.contains(">10<") && chart.svg.contains(">0<"))
    #expect(chart.figure.contains("<h3>A &lt; b</h3>") && !chart.figure.contains("a < b"))
    #expect(chart.figure.contains("one, 2: 8 (6 to 9)"))
  }

  @Test func `a histogram shows shares of each group's total`() {
    let chart = ChartSample.histogram
    #expect(
      count("class=\"fill s0\"", in: chart) == 2 && count("class=\"fill s1\"", in: chart) == 1)
    #expect(chart.svg.contains("here, 1: 75.0 %") && chart.svg.contains("there, 4: 100 %"))
    // Many different values are combined into bins.
    let many = Histogram(
      title: "", x: Axis(""), sharesOf: "all",
      groups: [.init(name: "", values: (0..<1_000).map { (Double($0) / 7, 1) })])
    let bars = many.svg.matches(of: /: (\d+\.?\d*) %<\/title>/).compactMap { Double($0.1) }
    #expect(bars.count <= 30 && abs(bars.reduce(0, +) - 100) < 1)
    #expect(Histogram(title: "", x: Axis(""), sharesOf: "", groups: []).svg.contains("<svg"))
  }

  @Test func `a heat map has no cells for missing values`() {
    let chart = ChartSample.heat
    let cells = chart.svg.matches(of: /class="v(\d)" d="([^"]*)"/)
    #expect(cells.map { String($0.1) } == ["0", "3", "6"])
    #expect(cells.map { $0.2.count { $0 == "z" } } == [1, 1, 3])
    #expect(chart.svg.contains(">50.0 %</text>"))
    // Without room for numbers, each cell has a letter for its tooltip.
    let values = (0..<8_000).map { (cell: Int) -> Double? in cell % 3 == 0 ? nil : Double(cell % 2)
    }
    let large = HeatMap(
      title: "", axes: ("", ""), rows: (0..<80).map(String.init),
      columns: (0..<100).map(String.init),
      values: values)
    let letters = large.data.first { $0.name == "cells" }?.value
    #expect(letters?.count == 8_000 && letters?.prefix(6) == " }# #}")
    #expect(large.svg.utf8.count < 250_000)
  }

  @Test func `a network graph shows partitions and has data for all times`() {
    let chart = ChartSample.network
    #expect(
      count("class=\"part p0\"", in: chart) == 3 && count("class=\"part p1\"", in: chart) == 2)
    #expect(count("class=\"part off\"", in: chart) == 1)
    let links = chart.svg.matches(of: /class="link( cut)?" d="([^"]*)"/)
    #expect(links.map { $0.2.count { $0 == "m" } } == [2, 3])
    #expect(chart.data.first { $0.name == "moments" }?.value == "before|000000\nafter|00011-")
  }

  @Test func `lane charts show all entries`() {
    #expect(count("class=\"fill s0\"", in: ChartSample.timeline) == 1)
    #expect(count("class=\"fill s1\"", in: ChartSample.timeline) == 1)

  }

  @Test func `the layout places linked nodes close together and separates partitions`() {
    let links = (0..<40).map { ($0, ($0 / 20) * 20 + ($0 + 1) % 20) } + [(0, 20)]
    let layout = GraphLayout(
      count: 40, links: links, isSteady: links.map { $0.0 / 20 == $0.1 / 20 })
    func distance(_ a: Int, _ b: Int) -> Double {
      let (one, other) = (layout.positions[a], layout.positions[b])
      let (dx, dy) = (one.x - other.x, one.y - other.y)
      return (dx * dx + dy * dy).squareRoot()
    }
    let linked = links.dropLast().reduce(0) { $0 + distance($1.0, $1.1) } / 40
    let any = (0..<40).reduce(0) { $0 + distance($1, 39 - $1) } / 40
    #expect(linked < any / 2)
    #expect(layout.positions.allSatisfy { (0...1).contains($0.x) && (0...1).contains($0.y) })
    #expect(GraphLayout(count: 5_000, links: links, isSteady: []).positions.count == 5_000)
  }

  @Test func `a page is complete HTML with escaped text`() {
    var page = HTMLDocument(title: "</title><script>", summary: "\"&\u{0}")
    page.append(.heading("<h2>"))
    page.append(.text("<b>"))
    page.append(.code("<i>"))
    var table = DataTable(["<u>"])
    table.append(["<s>"])
    page.append(.table(table))
    for chart in ChartSample.all { page.append(.chart(chart)) }
    let html = page.html
    for tag in ["</title><script>", "<h2>", "<b>", "<i>", "<u>", "<s>", "\u{0}"] {
      #expect(!html.contains(tag), "\(tag)")
    }
    #expect(
      !html.contains("http://")
        || html.matches(of: /http[^'"]*/).allSatisfy { $0.0.contains("w3.org") })
    #expect(html == page.html)
  }
}
