import Glibc
import WitanText

/// The settings of a command from several places. Options come first, then variables of the
/// environment, then a file, then defaults.
///
/// ```
/// --listen 127.0.0.1:7600
/// WITAN_LISTEN=127.0.0.1:7600
/// listen 127.0.0.1:7600          # a line of the file
/// ```
struct Layers<Root: Sendable> {
  enum Source: String {
    case option
    case environment
    case file
  }

  let parameters: [Parameter<Root>]
  private(set) var sources: [String: Source] = [:]

  init(_ parameters: [Parameter<Root>]) { self.parameters = parameters }

  /// Adds the settings that weren't given as options. Paths in the file are relative to its folder.
  mutating func complete(_ root: inout Root, from file: String?) throws {
    let lines = try file.map(read) ?? [:]
    for parameter in parameters where parameter.syntax.role == .option {
      let name = parameter.syntax.name
      let variable = "WITAN_" + name.uppercased().replacingDashes
      if parameter.defaultText(root) != nil {
        sources[name] = .option
      } else if let text = getenv(variable).map({ String(cString: $0) }), !text.isEmpty {
        do { try parameter.apply(&root, text) } catch {
          throw Diagnostic("\(variable)=\(text) \(error.problem)", remedy: error.remedy)
        }
        sources[name] = .environment
      } else if let file, let (line, text) = lines[name] {
        let isPath = parameter.syntax.candidates == .files && !text.hasPrefix("/")
        let folder = file.lastIndex(of: "/").map { file[...$0] } ?? ""
        do { try parameter.apply(&root, isPath ? folder + text : text) } catch {
          throw Diagnostic(
            "\(name) \(text) \(error.problem)", remedy: error.remedy,
            at: Diagnostic.Location(file: file, line: line))
        }
        sources[name] = .file
      }
    }
  }

  private func read(_ file: String) throws -> [String: (line: Int, text: String)] {
    var settings: [String: (line: Int, text: String)] = [:]
    let text = try TextFile.read(file, limit: 1 << 20)
    let names = parameters.filter { $0.syntax.role == .option }.map(\.syntax.name)
    for (index, line) in text.split(separator: "\n", omittingEmptySubsequences: false).enumerated()
    where !line.allSatisfy(\.isWhitespace) && !line.hasPrefix("#") {
      let words = line.split(separator: " ", maxSplits: 1)
      let name = words.first.map(String.init) ?? ""
      let position = Diagnostic.Location(file: file, line: index + 1)
      guard names.contains(name), words.count == 2 else {
        let guess = Suggestion.remedy(for: name, among: names)
        throw Diagnostic(
          names.contains(name) ? "\(name) has no value" : "\(name.quoted) isn't a setting",
          remedy: names.contains(name) ? "add one" : guess ?? "give \(names.listed(by: "or"))",
          at: position)
      }
      settings[name] = (index + 1, words[1].trimmingSpaces)
    }
    return settings
  }

  /// Each setting with its value and source.
  func print(_ root: Root, _ output: Output) {
    output.show(
      parameters.filter { $0.syntax.role == .option }.map { parameter in
        let name = parameter.syntax.name
        let value = parameter.defaultText(root)
        return [
          Fact("setting", .string(name), "setting"),
          Fact("value", .optional(value, JSON.string), "value", value ?? "-"),
          Fact("source", .string(sources[name]?.rawValue ?? "default"), "source"),
        ]
      })
  }
}

extension String {
  fileprivate var replacingDashes: String { String(map { $0 == "-" ? "_" : $0 }) }
}

extension Substring {
  fileprivate var trimmingSpaces: String {
    var text = drop(while: \.isWhitespace)
    while text.last?.isWhitespace ?? false { text.removeLast() }
    return String(text)
  }
}
