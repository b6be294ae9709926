import Witan
import WitanEvents
import WitanText

/// Gathers the nodes that take the same step into one line of a story.
struct StoryDraft {
  struct Row {
    let time: Micros
    let view: View?
    var text: String
    var nodes: [Int]
  }

  /// The lines that fit a screen, beside the rest of a report.
  static let lineLimit = 24

  let context: CheckerContext
  var rows: [Row] = []

  init(_ context: CheckerContext) { self.context = context }

  /// A node joins an earlier line only if it appears in no later one, so that its own steps stay in
  /// their order. A repeated step is left out.
  mutating func add(_ text: String, by node: Int, at time: Micros, in view: View? = nil) {
    let same = rows.indices.filter { rows[$0].text == text && rows[$0].view == view }
    let own = rows.lastIndex { $0.nodes.contains(node) } ?? -1
    guard
      view == nil ? !same.contains(own) : !same.contains(where: { rows[$0].nodes.contains(node) })
    else { return }
    if let index = same.first(where: { $0 > own }) {
      rows[index].nodes.append(node)
    } else {
      rows.append(Row(time: time, view: view, text: text, nodes: [node]))
    }
  }

  /// Replaces the lines in the middle by their number, if there are more than `limit`.
  mutating func shorten(to limit: Int) {
    guard rows.count > limit else { return }
    let middle = limit / 3..<rows.count - (limit - limit / 3 - 1)
    let views = rows[middle].compactMap(\.view)
    let span = views.min().flatMap { first in views.max().map { ", in views \(first) to \($0)" } }
    let gap = Row(
      time: rows[middle.lowerBound].time, view: nil,
      text: "… \(middle.count) more steps\(span ?? "")", nodes: [])
    rows.replaceSubrange(middle, with: [gap])
  }

  func story(titled title: String) -> FailureStory {
    let lines = rows.map {
      FailureStory.Line(time: $0.time, view: $0.view, who: names($0.nodes), text: $0.text)
    }
    return FailureStory(title: title, lines: lines)
  }

  /// `r0 r2* r3`, or `r0–r5 r9*` for many. A star marks a Byzantine machine.
  func names(_ nodes: some Sequence<Int>) -> String {
    var runs: [[Int]] = []
    let nodes = Set(nodes).sorted()
    for node in nodes {
      let continues =
        runs.last?.last == node - 1
        && context.faulty.contains(node) == context.faulty.contains(node - 1)
      if nodes.count > 4, continues {
        runs[runs.count - 1].append(node)
      } else {
        runs.append([node])
      }
    }
    func name(_ node: Int) -> String {
      context.label(of: node) + (context.faulty.contains(node) ? "*" : "")
    }
    let texts = runs.flatMap { run in
      run.count > 2 ? ["\(name(run[0]))–\(name(run[run.count - 1]))"] : run.map(name)
    }
    return (texts.count > 8 ? texts.prefix(6) + ["… (\(nodes.count))"] : texts).joined(
      separator: " ")
  }

  func names(_ members: some Sequence<ReplicaID>) -> String {
    let text = names(members.map { Int($0.rawValue) })
    return text.isEmpty ? "none" : text
  }
}

extension StepLog.Step {
  /// The words for leaving a view, or nil if this is another step.
  var reasonForLeaving: String? {
    guard case .leftView(let leader, let reason) = self else { return nil }
    let why: String =
      switch reason {
      case nil: "its turn was over"
      case .noProgress(let waited): "nothing was executed for \(Human.time(Micros(waited)))"
      case let reason?: reason.description
      }
    return "gave up on \(leader), and asked for this view: \(why)"
  }
}
