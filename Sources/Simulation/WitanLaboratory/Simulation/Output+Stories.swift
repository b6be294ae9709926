import WitanEvents
import WitanProgram
import WitanSimulation
import WitanText

extension Output {
  /// Prints a story, by default followed by an empty line.
  func tell(_ story: FailureStory?, endsParagraph: Bool = true) {
    guard let story else { return }
    for (index, text) in story.description.split(separator: "\n").enumerated() {
      // The story may come from a file.
      line(index == 0 ? paint(String(text).harmless, .strong) : String(text).harmless)
    }
    if endsParagraph { line() }
  }

  /// Prints the story of a violation. Unless the user has chosen a `kind` already, a deviation is
  /// followed by the way to look for harm.
  func explain(_ violation: Violation?, seeking kind: Violation.Kind? = nil) {
    tell(violation?.story)
    guard kind == nil,
      let advice = violation?.advice(option: { "witan campaign --kind \($0.rawValue)" })
    else { return }
    line(advice)
    line()
  }
}
