import CWitanSystem
import WitanSystem
import WitanText

/// The settings of a node from several places. Options come first, then variables of the
/// environment, then a file, then defaults.
///
/// ```
/// --listen 127.0.0.1:7600
/// WITAN_LISTEN=127.0.0.1:7600
/// listen 127.0.0.1:7600          # a line of the file
/// ```
extension NodeCommand.Options {
  package enum Source: String {
    case option
    case environment
    case file
  }

  /// Adds the settings that weren't given as options. Paths in the file are relative to its folder.
  func completed() throws -> Self {
    var options = self
    let lines = try config.map(read) ?? [:]
    for parameter in NodeCommand.parameters {
      let name = parameter.syntax.name
      let variable = "WITAN_" + name.uppercased().replacing("-", with: "_")
      if parameter.defaultText(options) != nil {
        options.sources[name] = .option
      } else if let text = witan_getenv(variable).map({ String(cString: $0) }), !text.isEmpty {
        try parameter.parse(text, into: &options, calling: "\(variable)=\(text)")
        options.sources[name] = .environment
      } else if let file = config, let (line, text) = lines[name] {
        let isPath = parameter.syntax.candidates == .files && !text.hasPrefix("/")
        let folder = file.lastIndex(of: "/").map { file[...$0] } ?? ""
        do { try parameter.apply(&options, isPath ? folder + text : text) } catch {
          throw WitanError(
            "\(name) \(text) \(error.problem)", remedy: error.remedy,
            at: WitanError.Location(file: file, line: line))
        }
        options.sources[name] = .file
      }
    }
    return options
  }

  private func read(_ file: String) throws -> [String: (line: Int, text: String)] {
    var settings: [String: (line: Int, text: String)] = [:]
    let text = try TextFile.read(file, limit: 1 << 20)
    let names = NodeCommand.parameters.map(\.syntax.name)
    for (index, line) in text.split(separator: "\n", omittingEmptySubsequences: false).enumerated()
    where !line.allSatisfy(\.isWhitespace) && !line.hasPrefix("#") {
      let words = line.split(separator: " ", maxSplits: 1)
      let name = words.first.map(String.init) ?? ""
      let position = WitanError.Location(file: file, line: index + 1)
      guard names.contains(name), words.count == 2 else {
        let guess = Suggestion.remedy(for: name, among: names)
        throw WitanError(
          names.contains(name) ? "\(name) has no value" : "\(name.quoted) isn't a setting",
          remedy: names.contains(name) ? "add one" : guess ?? "give \(names.listed(by: "or"))",
          at: position)
      }
      var value = words[1].drop(while: \.isWhitespace)
      while value.last?.isWhitespace == true { value.removeLast() }
      settings[name] = (index + 1, String(value))
    }
    return settings
  }

  /// Each setting with its value and source.
  func printSettings(to output: Output) {
    output.show(
      NodeCommand.parameters.map { parameter in
        let name = parameter.syntax.name
        let value = parameter.defaultText(self)
        return [
          Fact("setting", .string(name), "setting"),
          Fact("value", .optional(value, JSON.string), "value", value ?? "-"),
          Fact("source", .string(sources[name]?.rawValue ?? "default"), "source"),
        ]
      })
  }
}
