/// The meaning of a text, from which its colour follows.
package enum TextStyle: Hashable, Sendable {
  case strong
  case good
  case bad
  case doubtful
  case faint
  /// A category of values with its own colour.
  case hue(Int)

  fileprivate var code: String {
    switch self {
    case .strong: "1"
    case .good: "32"
    case .bad: "31"
    case .doubtful: "33"
    case .faint: "2"
    // The colours without another meaning.
    case .hue(let number): ["36", "35", "34", "93", "96", "95", "94"][abs(number % 7)]
    }
  }
}

package struct Palette: Hashable, Sendable {
  var isColored: Bool

  package func paint(_ text: String, _ style: TextStyle?) -> String {
    guard isColored, let style, !text.isEmpty else { return text }
    return "\u{1B}[\(style.code)m\(text)\u{1B}[0m"
  }
}
