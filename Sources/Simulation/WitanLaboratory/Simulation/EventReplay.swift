import Witan
import WitanEventFiles
import WitanEvents
import WitanProgram
import WitanText

/// Shows the state of replicas from recorded events, without running anything.
struct EventReplay {
  /// The file of events.
  let path: String
  let output: Output

  /// The replica to show; nil for all.
  var machine: Int?
  /// The instant to show; nil for the end.
  var instant: Micros?

  /// Reads only the events that matter at the instant.
  func show() throws {
    let book = try ReplicaBook(
      of: machine.map { NodeID($0) }, at: instant ?? Micros(.max), in: path)
    let rest = try EventReader(
      path: path, matching: [EventFilter(times: (instant ?? book.now) + 1...Micros(.max))])
    if try rest.next().isEmpty {
      if let shortfall = rest.shortfall { output.warning(shortfall) }
      if let instant, instant > book.now {
        output.note("the last event is at \(Human.time(book.now))")
      }
    }
    guard book.window > 0 else { throw Diagnostic.noReplicas(in: path) }
    if let machine, book[NodeID(machine)] == nil {
      throw Diagnostic.noReplica(machine, among: book.roster.machines.count)
    }
    ReplicaView(book: book, instant: instant ?? book.now).show(machine, to: output)
  }
}

extension Diagnostic {
  static func noReplicas(in file: String) -> Diagnostic {
    Diagnostic(
      "it contains no events of replicas", remedy: "give a file that witan simulate --events wrote",
      in: file)
  }

  static func noReplica(_ number: Int, among count: Int) -> Diagnostic {
    Diagnostic(
      "--replica \(number): there are only \(count) replicas",
      remedy: "give a number from 0 to \(count - 1)")
  }
}
