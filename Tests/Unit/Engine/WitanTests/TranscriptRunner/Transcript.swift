import Foundation

/// A text file with commands and their expected effects, which runs as a test.
///
/// ```
/// # A heading in prose
/// Further prose.
///
/// network 4
/// request c1 1 "put k v" to r0
/// ----
/// r0 <- c1     REQUEST c1#1
///   offers     c1#1
///
/// Prose between steps begins with a capital letter.
/// ```
///
/// Paragraphs are separated by empty lines. A step has commands above a line `----` and their
/// effects below. `WITAN_RECORD=1` writes the effects into the files and fails the run.
struct Transcript: Sendable {
  /// Commands and their effects.
  struct Step: Sendable {
    /// The commands with their line numbers.
    var commands: [(line: Int, text: String)]
    var expected: [String]
    var expectedLine: Int
  }

  enum Part: Sendable {
    case prose([String])
    case step(Step)
  }

  /// The steps under one heading, on their own network.
  struct Case: Sendable, CustomStringConvertible {
    let file: String
    let heading: String
    let line: Int
    var parts: [Part]

    var steps: [Step] {
      parts.compactMap { if case .step(let step) = $0 { step } else { nil } }
    }

    var description: String { "\(file):\(line): \(heading)" }
  }

  let file: String
  /// The lines before the first heading.
  let preface: [String]
  var cases: [Case]

  init(file: String, text: String) throws(TranscriptError) {
    self.file = file
    var preface: [String] = []
    var cases: [Case] = []
    for paragraph in Paragraph.all(in: text) {
      let first = paragraph.lines[0]
      if first.hasPrefix("# ") {
        cases.append(
          Case(
            file: file, heading: String(first.dropFirst(2)), line: paragraph.line,
            parts: [.prose(paragraph.lines)]))
      } else if let step = paragraph.step {
        guard !cases.isEmpty else {
          throw TranscriptError(file, paragraph.line, "a step comes after a heading, `# …`")
        }
        cases[cases.count - 1].parts.append(.step(step))
      } else if first.first?.isUppercase == true {
        if cases.isEmpty {
          preface += paragraph.lines + [""]
        } else {
          cases[cases.count - 1].parts.append(.prose(paragraph.lines))
        }
      } else {
        throw TranscriptError(
          file, paragraph.line,
          "expected a line of ---- after commands, or prose that begins with a capital letter")
      }
    }
    self.preface = preface
    self.cases = cases
  }

  var text: String {
    var lines = preface
    for part in cases.flatMap(\.parts) {
      switch part {
      case .prose(let prose): lines += prose
      case .step(let step): lines += step.commands.map(\.text) + ["----"] + step.expected
      }
      lines.append("")
    }
    return lines.joined(separator: "\n")
  }
}

/// Consecutive lines that aren't empty.
private struct Paragraph {
  let line: Int
  let lines: [String]

  static func all(in text: String) -> [Paragraph] {
    var all: [Paragraph] = []
    var lines: [String] = []
    var first = 1
    for (index, line) in (text + "\n\n").components(separatedBy: "\n").enumerated() {
      if line.isEmpty {
        if !lines.isEmpty { all.append(Paragraph(line: first, lines: lines)) }
        lines = []
        first = index + 2
      } else {
        lines.append(line)
      }
    }
    return all
  }

  var step: Transcript.Step? {
    guard let rule = lines.firstIndex(of: "----") else { return nil }
    return Transcript.Step(
      commands: lines[..<rule].enumerated().map { (line + $0.offset, $0.element) },
      expected: Array(lines[(rule + 1)...]), expectedLine: line + rule + 1)
  }
}

struct TranscriptError: Error, Equatable, CustomStringConvertible {
  let file: String
  let line: Int
  let problem: String

  init(_ file: String, _ line: Int, _ problem: String) {
    self.file = file
    self.line = line
    self.problem = problem
  }

  var description: String { "\(file):\(line): \(problem)" }
}

struct CommandError: Error, CustomStringConvertible {
  let description: String

  init(_ description: String) { self.description = description }
}
