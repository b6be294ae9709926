import WitanEvents

/// A report on a run, computed from its events.
package protocol EventReport: EventView {
  var title: String { get }
  /// The run in one sentence.
  var summary: String { get }
  var blocks: [Page.Block] { get }
  /// Called after all events were read. Returns filters for events that the report needs a second
  /// time.
  mutating func beginSecondPass() -> [EventFilter]
  /// Takes an event of the second pass.
  mutating func addInSecondPass(at event: Event)
}

extension EventReport {
  package mutating func beginSecondPass() -> [EventFilter] { [] }
  package mutating func addInSecondPass(at event: Event) {}
}
