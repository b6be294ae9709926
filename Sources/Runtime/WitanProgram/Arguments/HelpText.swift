import WitanText

/// A command's description as a page of text, or as JSON.
package struct HelpText: Sendable {
  private let syntax: CommandSyntax
  package static let width = 80

  package init(_ syntax: CommandSyntax) { self.syntax = syntax }

  func print(to output: Output) {
    for line in lines(output.palette) { output.line(line) }
    output.record(syntax.json)
  }

  func lines(_ palette: Palette = Palette(isColored: false)) -> [String] {
    var sections = [["\(palette.paint(syntax.call, .strong)): \(syntax.summary)"]]
    sections.append(["Usage: \(syntax.usage)"])
    sections += syntax.discussion.map { $0.wrapped(to: Self.width) }
    let widest = syntax.subcommands.map(\.name.displayWidth).max()
    sections += Chapter.allCases.map { chapter in
      let commands = syntax.subcommands.filter {
        (syntax.path.count == 1 ? $0 : syntax).chapter == chapter
      }
      return Self.list(
        syntax.path.count == 1 ? chapter.rawValue : "Commands",
        commands.map { ($0.name, $0.summary) }, palette, widest: widest)
    }
    sections.append(Self.list("Arguments", syntax.operands, palette))
    sections += syntax.options.grouped(by: \.group).map { Self.list($0, $1, palette) }
    sections.append(Self.list("Global options", syntax.shared, palette))
    if !syntax.examples.isEmpty {
      sections.append(
        [palette.paint("Examples:", .strong)]
          + syntax.examples.flatMap {
            ["  \($0.line)", "      \(palette.paint($0.meaning, .faint))"]
          })
    }
    if case let steps = syntax.preparation, !steps.isEmpty {
      sections.append([palette.paint("To try them, first run:", .strong)] + steps.map { "  \($0)" })
    }
    return Array(sections.filter { !$0.isEmpty }.joined(separator: [""]))
  }

  private static func list(
    _ title: String, _ parameters: [ParameterSyntax], _ palette: Palette
  ) -> [String] {
    list(title, parameters.map { ($0.spelling, $0.fullHelp) }, palette)
  }

  /// Two columns: names, and their meanings. The meaning of a long name is on the next line.
  package static func list(
    _ title: String, _ entries: [(name: String, meaning: String)], _ palette: Palette,
    widest: Int? = nil
  ) -> [String] {
    guard !entries.isEmpty else { return [] }
    let longest = 28
    let fitting = entries.map(\.name.displayWidth).filter { $0 <= longest }
    let column = 2 + (widest ?? fitting.max() ?? longest) + 2
    let margin = String(repeating: " ", count: column)
    var lines = [palette.paint("\(title):", .strong)]
    for (name, meaning) in entries {
      var rest = meaning.wrapped(to: width - column)[...]
      let head = "  \(name)"
      if head.displayWidth + 2 <= column, let first = rest.popFirst() {
        lines.append("\(head.padded(to: column))\(first)")
      } else {
        lines.append(head)
      }
      lines += rest.map { margin + $0 }
    }
    return lines
  }
}

extension CommandSyntax {
  fileprivate var json: JSON {
    [
      "name": .string(call), "summary": .string(summary), "usage": .string(usage),
      "parameters": .array((parameters + shared).map(\.json)),
      "examples": .array(
        examples.map { ["line": .string($0.line), "meaning": .string($0.meaning)] }),
      "preparation": .strings(preparation),
      "commands": .array(subcommands.map(\.json)),
    ]
  }
}

extension ParameterSyntax {
  fileprivate var json: JSON {
    [
      "name": .string(isOperand ? name : "--\(name)"),
      "value": takesValue ? .string(placeholder) : nil, "help": .string(help),
      "default": .optional(defaultText, JSON.string),
      "repeatable": .bool(role == .repeatableOption),
      "words": .strings(candidates.words.map(\.word)),
    ]
  }
}
