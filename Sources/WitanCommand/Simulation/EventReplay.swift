import Witan
import WitanEventFiles
import WitanEvents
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
  /// Whether to print the events after that instant, and until when.
  var follows = false
  var end: Micros?

  func show() throws {
    if !follows, try EventFormat(of: path) == .sqlite { return try showFromDatabase() }
    var instants = Instants(try EventReader(path: path))
    var book = ReplicaBook()
    var trace = Trace()
    var isShown = instant == nil
    while let events = try instants.next(), let now = events.first?.time {
      if let end, now > end { break }
      if let instant, now > instant, !isShown {
        try show(book, at: instant)
        isShown = true
        guard follows else { return }
        output.line()
      }
      for event in events { book.note(event) }
      if follows { trace.note(events, isShown ? output : nil) }
    }
    if let shortfall = instants.shortfall { output.warning(shortfall) }
    if follows, isShown { output.line() }
    if !isShown { noteEnd(of: book) }
    try show(book, at: isShown ? end ?? book.now : instant ?? book.now)
  }

  /// Reads only the events of a database that matter at the instant.
  private func showFromDatabase() throws {
    let book = try ReplicaBook(
      of: machine.map { NodeID($0) }, at: instant ?? Micros(.max), in: path)
    let rest = try EventReader(
      path: path, matching: [EventFilter(times: (instant ?? book.now) + 1...Micros(.max))])
    if try rest.next().isEmpty {
      if let shortfall = rest.shortfall { output.warning(shortfall) }
      noteEnd(of: book)
    }
    try show(book, at: instant ?? book.now)
  }

  private func noteEnd(of book: ReplicaBook) {
    if let instant, instant > book.now {
      output.note("the last event is at \(Human.time(book.now))")
    }
  }

  private func show(_ book: ReplicaBook, at time: Micros) throws {
    guard book.window > 0 else { throw Diagnostic.noReplicas(in: path) }
    if let machine, book[NodeID(machine)] == nil {
      throw Diagnostic.noReplica(machine, among: book.roster.machines.count)
    }
    ReplicaView(book: book, instant: time).show(machine, to: output)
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

/// The events of a file, grouped by their time.
struct Instants {
  private let reader: EventReader
  private var events: [Event] = []
  private var start = 0
  private var isAtEnd = false

  init(_ reader: EventReader) { self.reader = reader }

  /// Describes missing events at the end of the file.
  var shortfall: String? { reader.shortfall }

  mutating func next() throws -> ArraySlice<Event>? {
    while true {
      let time = start < events.count ? events[start].time : nil
      let next = events[start...].firstIndex { $0.time != time }
      if let next, time != nil {
        defer { start = next }
        return events[start..<next]
      }
      guard !isAtEnd else {
        defer { start = events.count }
        return start < events.count ? events[start...] : nil
      }
      let more = try reader.next()
      isAtEnd = more.isEmpty
      events = events[start...] + more
      start = 0
    }
  }
}
