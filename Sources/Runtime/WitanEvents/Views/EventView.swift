/// A value that is computed from events and updated with each of them. Equal events always give an
/// equal view.
public protocol EventView: Sendable {
  /// Updates the view with an event that isn't earlier than those before.
  mutating func add(_ event: Event)
}

extension EventView {
  @inlinable
  public mutating func add(contentsOf events: some Sequence<Event>) {
    for event in events { add(event) }
  }
}
