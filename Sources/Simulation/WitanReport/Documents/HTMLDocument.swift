import WitanDashboard
import WitanEvents

/// An HTML page without external resources.
package struct HTMLDocument: Sendable {
  package enum Block: Sendable {
    /// Headings are listed in the table of contents.
    case heading(String)
    case text(String)
    /// A finding that the reader must not miss.
    case warning(String)
    /// Key figures with their labels.
    case figures([(value: String, meaning: String)])
    /// Narrow charts are placed side by side.
    case chart(any Chart)
    case timeline(ClusterTimeline)
    case table(DataTable)
    case code(String)

    fileprivate var isChart: Bool { if case .chart = self { true } else { false } }
  }

  package var title: String
  package var summary: String
  package private(set) var blocks: [Block] = []

  package init(title: String, summary: String) {
    self.title = title
    self.summary = summary
  }

  package mutating func append(_ block: Block) { blocks.append(block) }
  package mutating func append(contentsOf blocks: [Block]) { self.blocks += blocks }

  package var html: String {
    """
    <!doctype html>
    <html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
    <title>\(title.markup)</title>
    <style>
    \(Self.asset("charts.css"))\(Self.css)\(hasTimeline ? Self.asset("timeline.css") : "")</style></head><body>
    <header><h1>\(title.markup)</h1><p>\(summary.markup)</p>\(contents)</header>
    <main>
    \(body)</main>
    <script type="module">
    \(Self.asset("charts.js"))animate(document)
    \(Self.script)\(hasTimeline ? Self.timelineScript : "")</script></body></html>

    """
  }

  /// A file that reports share with the dashboard.
  static func asset(_ name: String) -> String {
    witan_asset(name).map { String(cString: $0) } ?? ""
  }

  private var hasTimeline: Bool {
    blocks.contains { if case .timeline = $0 { true } else { false } }
  }

  /// The dashboard's modules as one.
  private static let timelineScript =
    ["dom", "timeline-model", "timeline-canvas", "timeline"].flatMap {
      asset("\($0).js").split(separator: "\n")
    }
    .filter { !$0.hasPrefix("import ") }.joined(separator: "\n")
    + "\nconst place = document.querySelector('[data-timeline]')"
    + "\nplace.replaceWith(timeline().show(JSON.parse(place.dataset.timeline)))\n"

  private var contents: String {
    let headings: [String] = blocks.compactMap {
      if case .heading(let text) = $0 { text } else { nil }
    }
    guard headings.count > 2 else { return "" }
    let links = headings.enumerated().map { "<a href=\"#part\($0 + 1)\">\($1.markup)</a>" }
    return "<nav>\(links.joined(separator: " "))</nav>"
  }

  private var body: String {
    var result = ""
    var isInCharts = false
    var part = 0
    for block in blocks {
      if block.isChart != isInCharts {
        isInCharts = block.isChart
        result += isInCharts ? "<div class=\"charts\">\n" : "</div>\n"
      }
      if case .heading = block { part += 1 }
      result += html(block, part: part) + "\n"
    }
    return result + (isInCharts ? "</div>\n" : "")
  }

  private func html(_ block: Block, part: Int) -> String {
    switch block {
    case .heading(let text): return "<h2 id=\"part\(part)\">\(text.markup)</h2>"
    case .text(let text): return "<p>\(text.markup)</p>"
    case .warning(let text): return "<p class=\"warning\">\(text.markup)</p>"
    case .figures(let figures):
      let tiles = figures.map {
        "<div><dd>\($0.value.markup)</dd><dt>\($0.meaning.markup)</dt></div>"
      }
      return "<dl class=\"figures\">\(tiles.joined())</dl>"
    case .chart(let chart): return chart.figure
    case .timeline(let data):
      return "<p data-timeline=\"\(data.json.text.markup)\">The timeline needs JavaScript.</p>"
    case .table(let table): return table.html
    case .code(let text): return "<pre>\(text.markup)</pre>"
    }
  }

  private static let css = """
    * { box-sizing: border-box }
    body {
      margin: 0 auto; max-width: 72rem; padding: 2rem 1.25rem 4rem; background: var(--ground);
      color: var(--ink); font: 1rem/1.5 system-ui,sans-serif;
    }
    h1 { font-size: 1.9rem; line-height: 1.2; margin: 0 0 .4rem; letter-spacing: -.01em }
    h2 { font-size: 1.3rem; margin: 2.6rem 0 .6rem }
    header p { color: var(--soft); max-width: 48rem; margin: 0 }
    main>p { max-width: 48rem }
    .warning { color: var(--warning); font-weight: 650 }
    main>.warning {
      max-width: none; margin: 1.2rem 0 0; padding: .7rem 1rem; background: var(--paper);
      border: 1px solid var(--warning); border-left-width: 6px; border-radius: 10px;
    }
    .rows { margin: -.6rem 0 1rem; color: var(--soft); font-size: .8125rem }
    nav {
      display: flex; flex-wrap: wrap; gap: .3rem 1.2rem; margin-top: 1rem; font-size: .9375rem;
    }
    a { color: var(--s0); text-underline-offset: 3px }
    .charts {
      display: grid; gap: 1rem; margin: 1rem 0;
      grid-template-columns: repeat(auto-fill,minmax(min(100%,27rem),1fr));
    }
    .figures {
      display: grid; gap: 1px; margin: 1.4rem 0;
      grid-template-columns: repeat(auto-fit, minmax(9.5rem, 1fr)); background: var(--paper);
      border: 1px solid var(--rule); border-radius: 10px; overflow: hidden;
    }
    .figures div { box-shadow: 0 0 0 1px var(--rule); padding: .8rem 1rem }
    dd {
      margin: 0; font-size: 1.5rem; font-weight: 650; letter-spacing: -.01em;
      font-variant-numeric: tabular-nums;
    }
    dt { color: var(--soft); font-size: .8125rem; line-height: 1.35 }
    .table {
      overflow: auto; max-height: 34rem; margin: 1rem 0; background: var(--paper);
      border: 1px solid var(--rule); border-radius: 10px;
    }
    table { border-collapse: collapse; width: 100%; font-size: .875rem }
    th, td {
      padding: .35rem .8rem; text-align: left; border-bottom: 1px solid var(--rule);
      white-space: nowrap;
    }
    tbody tr:last-child td { border-bottom: 0 }
    th { position: sticky; top: 0; background: var(--paper); padding: 0 }
    th button {
      all: unset; cursor: pointer; padding: .5rem .8rem; font-weight: 600; color: var(--soft);
      width: 100%; box-sizing: border-box;
    }
    th button:focus-visible { outline: 2px solid var(--s0); outline-offset: -2px }
    th[aria-sort] button { color: var(--ink) }
    th[aria-sort=ascending] button::after { content: " ↑" }
    th[aria-sort=descending] button::after { content: " ↓" }
    .n { text-align: right; font-variant-numeric: tabular-nums }
    th { white-space: normal; vertical-align: bottom }
    td[style] {
      background: linear-gradient(to right,var(--q1) var(--bar),transparent var(--bar));
    }
    pre {
      overflow-x: auto; padding: .9rem 1.1rem; background: var(--paper);
      border: 1px solid var(--rule); border-radius: 10px;
      font: .875rem/1.5 ui-monospace,monospace;
    }
    @media print {
      body { background: none }
      .table { max-height: none }
      .rows { display: none }
      figure, .figures { break-inside: avoid }
    }

    """

  private static let script = """
    // Sort a table by the clicked heading: numbers start with the largest, texts with A.
    for (const head of document.querySelectorAll('th')) {
      head.firstChild.onclick = () => {
        const order = head.getAttribute('aria-sort')
        const isDown = order ? order == 'ascending' : head.className == 'n'
        for (const other of head.parentNode.children) other.removeAttribute('aria-sort')
        head.setAttribute('aria-sort', isDown ? 'descending' : 'ascending')
        const body = head.closest('table').tBodies[0]
        const key = row => row.cells[head.cellIndex].dataset.v ?? row.cells[head.cellIndex].textContent
        const compare = (a, b) =>
          head.className == 'n' ? a - b : a.localeCompare(b, undefined, { numeric: true })
        const rows = [...body.rows].sort((a, b) => (isDown ? -1 : 1) * compare(key(a), key(b)))
        body.append(...rows)
      }
    }

    """
}
