import WitanProgram

/// Selects lines by `--offset` and `--count`.
package struct LineWindow {
  private let offset: Int
  private let limit: Int
  private var count = 0
  package private(set) var isCut = false

  package init(_ options: EventsOptions, _ output: Output) {
    offset = options.offset
    limit = options.limit(for: output)
  }

  package var continuation: String {
    "… and more: --offset \(offset + limit) goes on, --count 0 prints all"
  }

  /// Counts a line, and returns whether it is printed.
  package mutating func admit() -> Bool {
    count += 1
    isCut = count - offset > limit
    return count > offset && !isCut
  }

  /// Prints how to see the other lines.
  package func finish(_ output: Output) {
    if isCut {
      output.line(continuation, style: .faint)
    } else if count <= offset {
      output.line(
        count == 0
          ? "Nothing matches." : "There are only \(count) lines; --offset skips all of them.")
    }
  }
}
