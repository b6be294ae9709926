import WitanEvents

/// A report on a run, computed from its events.
package protocol EventReport: EventView {
  var title: String { get }
  /// The run in one sentence.
  var summary: String { get }
  var blocks: [HTMLDocument.Block] { get }
}
