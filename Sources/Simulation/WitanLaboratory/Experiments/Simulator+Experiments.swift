import WitanEvents
import WitanReport
import WitanText

extension Simulator {
  /// The help of each option.
  var meanings: [String: String] {
    Dictionary(parameters.map { ($0.syntax.name, $0.syntax.help) }) { first, _ in first }
  }

  /// Whether an option takes only whole numbers.
  func takesWhole(_ name: String) -> Bool {
    guard let parameter = parameters.first(where: { $0.syntax.name == name }) else { return false }
    func accepts(_ text: String) -> Bool {
      var options = initial
      return (try? parameter.apply(&options, text)) != nil
    }
    return accepts("1") && !accepts("0.5")
  }

  func task(for run: Experiment.Run, of experiment: Experiment) throws -> () throws -> RunFigures {
    guard experiment.slashing.isEmpty || hasSlashingModels else {
      throw WitanError(["slashing"], "doesn't go with the subject \(name)", remedy: "leave it out")
    }
    var options = initial
    try apply(experiment.settings(of: run), to: &options)
    return try task(options, seed: experiment.seed(of: run), of: experiment)
  }

  private func apply(
    _ settings: [Experiment.Setting], to options: inout Options
  ) throws(WitanError) {
    // These options write files, or the experiment sets them itself.
    let refused = ["seed", "events", "trace", "save-scenario"]
    let known = parameters.filter { !refused.contains($0.syntax.name) }
    for setting in settings {
      guard let parameter = known.first(where: { $0.syntax.name == setting.name }) else {
        let guess = Suggestion.remedy(for: setting.name, among: known.map(\.syntax.name))
        throw WitanError(
          setting.path, "isn't a setting",
          remedy: guess ?? "see witan \(command.joined(separator: " ")) --help for the options")
      }
      let isRepeatable = parameter.syntax.role == .repeatableOption
      for text in isRepeatable ? setting.values : [setting.values.joined(separator: ",")] {
        do throws(WitanError) {
          try parameter.apply(&options, text)
        } catch {
          throw WitanError(
            setting.path, "sets \(setting.name) to \(text.quoted), which \(error.problem)",
            remedy: error.remedy)
        }
      }
    }
  }
}
