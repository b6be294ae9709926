import WitanProgram
import WitanText

/// The dashboard's controls for a simulator.
extension Simulator {
  /// Options that name files are left out, since they would come from a browser. The dashboard has
  /// its own presets.
  private var offered: [Parameter<Options>] {
    let offered = parameters.filter {
      $0.syntax.takesValue && $0.syntax.candidates != .files && $0.syntax.name != "preset"
        && !hiddenSettings.contains($0.syntax.name)
    }
    let isGeneral = { (parameter: Parameter<Options>) in parameter.syntax.group == "Options" }
    let main = mainSettings.compactMap { name in offered.first { $0.syntax.name == name } }
    let others = offered.filter { !mainSettings.contains($0.syntax.name) }
    return main + others.filter { !isGeneral($0) } + others.filter(isGeneral)
  }

  /// The run for an object of settings. A repeatable setting has its values between spaces.
  func plan(_ settings: JSON) throws -> LabRun.Plan {
    var options = initial
    var arguments = command
    for (key, value) in settings.members.map({ ($0.key, $0.value.string ?? $0.value.text) }) {
      guard let parameter = offered.first(where: { $0.syntax.name == key }) else {
        throw WitanError("\(key.quoted) isn't a setting of \(name)", remedy: "leave it out")
      }
      let isList = parameter.syntax.role == .repeatableOption
      for text in isList ? value.split(separator: " ").map(String.init) : [value] {
        try parameter.parse(text, into: &options, calling: "--\(key) \(text.quotedIfNeeded)")
        arguments += ["--\(key)", text]
      }
    }
    return LabRun.Plan(
      model: .simulator(self), title: title, arguments: arguments, settings: settings,
      length: try length(of: options))
  }

  var json: JSON {
    let presets = JSON.list(Array(presets)) { preset in
      let settings = preset.value.map { JSON.Member(key: $0.key, value: .string($0.value)) }
      return ["title": .string(preset.key), "settings": .object(settings)]
    }
    return [
      "name": .string(name), "title": .string(title), "presets": presets,
      "settings": .list(offered, control),
    ]
  }

  private func control(_ parameter: Parameter<Options>) -> JSON {
    let syntax = parameter.syntax
    let usual = parameter.defaultText(initial)
    // A slider offers those round values that the setting accepts.
    let hasTimes = syntax.placeholder == "H,L,B" && usual?.contains(":") == true
    let stops = LabStops.of(hasTimes ? "DIST" : syntax.placeholder).filter { text in
      var options = initial
      return (try? parameter.apply(&options, text)) != nil
    }
    let group = syntax.group == "Options" ? "Faults" : syntax.group
    let choices = syntax.candidates.words.map(\.word).filter { $0 != "list" }
    return [
      "name": .string(syntax.name),
      "group": .string(mainSettings.contains(syntax.name) ? "Main settings" : group),
      "help": .string(syntax.help), "form": .string(syntax.placeholder),
      "default": .string(usual ?? ""), "choices": .strings(choices),
      "stops": .strings(syntax.name == "seed" ? [] : stops),
    ]
  }
}

/// The positions of sliders, by the placeholder of their values.
private enum LabStops {
  private static let counts =
    Array(0...10) + [12, 13, 16, 20, 24, 32, 40, 48, 64, 80, 100, 128, 150, 200, 256, 500, 1_000]
  private static let times =
    [0, 1, 2, 5, 10, 20, 50, 100, 200, 300, 500, 750].map { "\($0)ms" }
    + [1, 2, 3, 4, 5, 6, 8, 10, 12, 18, 24, 36, 60, 120, 300].map { "\($0)s" }

  static func of(_ placeholder: String) -> [String] {
    switch placeholder {
    case "N", "N[:BURST]", "TOKENS", "GWEI": counts.map(String.init)
    case "P", "H,L,B": (0...100).map { (Double($0) / 100).shortDescription }
    case "TIME", "DIST": times
    case "SIZE": [16, 64, 256].map { "\($0)KiB" } + [1, 4, 16, 64].map { "\($0)MiB" }
    default: []
    }
  }
}
