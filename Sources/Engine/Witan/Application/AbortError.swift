/// An error of a command or read, other than the application's own refusal. Nothing was changed.
public enum AbortError: Error, Hashable, Codable, CustomStringConvertible {
  /// The replicas can't decode the command or query.
  case malformed
  /// The command or query has a field or enumeration case with this name that the revision in
  /// effect doesn't know, or names two cases of one enumeration.
  case unexpected(name: String)
  /// `mayRead` refused the rows.
  case forbidden
  case keyTooLong(table: String)
  /// A row can't be encoded, or is too large.
  case unwritable(table: String)
  /// A row doesn't have the table's types.
  case unreadable(table: String)
  /// A row has a field or enumeration case that the type which reads it lacks. Writing the row back
  /// would lose it.
  case unknownField(table: String, name: String)
  /// A read has found nothing, in a table that the revision in effect doesn't list in its settings.
  case noTable(name: String)
  /// The table has no index for this look-up in the revision in effect.
  case noIndex(table: String)
  /// A reply, error, answer, event or alarm can't be encoded, or is too large.
  case tooLarge
  /// The rows and alarms would exceed the network's ``Parameters/storageQuota``.
  case overQuota
  /// The transaction, alarm or query needs more than ``Parameters/requestBudget``.
  case overBudget
  /// The application threw an error that isn't of its type `Failure`.
  case undeclaredError
  /// Some events after the cursor have been deleted. The events after `oldest` are still kept.
  case eventsLost(oldest: EventCursor)
  /// The cursor is ahead of the network's events.
  case unknownCursor

  public var description: String {
    let limit = "can't be encoded, or exceeds \(Bounds.rowBytes) bytes"
    return switch self {
    case .malformed:
      "the replicas can't decode it; use the revision that they run, or approve the next"
    case .unexpected(let name):
      "the replicas don't expect the field or case \(name.debugDescription); correct it, or use the revision that they run"
    case .forbidden:
      "this key may not read these rows; allow it in mayRead, or make the table public"
    case .keyTooLong(let table):
      "a key of '\(table)' exceeds \(StateMap.keyLimit) bytes with the table's name and an indexed field; limit or hash it. A key that can't be stored, such as a NaN, counts as too long"
    case .unwritable(let table): "a row of '\(table)' \(limit); split it into several rows"
    case .unreadable(let table):
      "a row of '\(table)' has other types; give each table its own name, and make new fields optional"
    case .unknownField(let table, let name):
      "a row of '\(table)' has the field or case \(name.debugDescription), which the type that reads it would drop; read it with the new type instead of calling the former revision, or remove the field in migrate"
    case .noTable(let name):
      "there is no table '\(name)' with this access; correct it, or list it in the application's settings"
    case .noIndex(let table):
      "'\(table)' has no index for this look-up; the revision in effect must declare one, and list the table in its settings"
    case .tooLarge: "a reply, error, answer, event or alarm \(limit)"
    case .overQuota: "the network's storage quota is used up; delete rows, or raise it"
    case .overBudget: "it exceeds its budget; do less in one call, or raise request-budget"
    case .undeclaredError:
      "the application threw an error that isn't its Failure; name the type of its errors with `typealias Failure`"
    case .eventsLost(let oldest):
      "the events up to \(oldest) are no longer kept; read the state, and continue from a later cursor"
    case .unknownCursor: "the network has no such event; use a cursor of this network"
    }
  }
}
