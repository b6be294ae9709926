import Witan

/// Stands between a node and its application, and may delay the application's responses: for
/// example until a claim is judged on another thread. Votes and timers continue meanwhile.
///
/// It is used on the replica's thread only, and must return quickly.
public protocol NodeResponder {
  /// Passes a question to the application, and returns its response.
  typealias Respond = (Question) -> Response?

  /// The response to a question; nil if it needs none, or has none yet.
  mutating func respond(to question: Question, _ application: Respond) -> Response?

  /// The delayed responses that have become available. Called after each `wake`.
  mutating func resume(_ application: Respond) -> [Response]
}
