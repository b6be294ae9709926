import Testing
import WitanDraw
import WitanPropertyKit

/// Stateful systems compared with their specifications.
struct SpecificationTests {
  @Test func `a wrong queue fails with a short program`() async {
    let report = await examine(options()) { draw in
      try await draw.follow(RingSpecification.self)
    }
    #expect(
      report.failures.map(\.drawn) == [
        [
          "var model = RingSpecification()",
          "var system = try await RingSpecification.makeSystem()",
          "try await model.step(.push(0), on: &system)",
          "try await model.step(.push(0), on: &system)",
          "try await model.step(.push(0), on: &system)",
          "try await model.step(.push(1), on: &system)",
          "try await model.step(.pop, on: &system)",
        ]
      ])
    #expect(report.failures.map(\.failure.kind) == [.expectation])
  }

  @Test func `the reported program fails in the same way`() async {
    await #expect(throws: PropertyError.self) {
      var model = RingSpecification()
      var system = RingSpecification.makeSystem()
      try await model.step(.push(0), on: &system)
      try await model.step(.push(0), on: &system)
      try await model.step(.push(0), on: &system)
      try await model.step(.push(1), on: &system)
      try await model.step(.pop, on: &system)
    }
  }

  @Test func `commands that aren't allowed are never executed`() async {
    let report = await examine(options { $0.cases = 400 }) { draw in
      try await draw.follow(DoorSpecification.self)
    }
    #expect(
      report.failures.map { Array($0.drawn.dropFirst(2)) } == [
        [
          "try await model.step(.open, on: &system)", "try await model.step(.close, on: &system)",
          "try await model.step(.open, on: &system)", "try await model.step(.close, on: &system)",
          "try await model.step(.open, on: &system)",
        ]
      ])
    #expect(report.failures.first?.failure.message == "worn out")
  }
}

/// A queue of four numbers whose indices wrap around one step too early.
struct RingBuffer {
  private var places = [Int](repeating: 0, count: 4)
  private var (head, tail, count) = (0, 0, 0)

  private func next(_ index: Int) -> Int { index + 1 >= places.count - 1 ? 0 : index + 1 }

  mutating func push(_ number: Int) -> Bool {
    guard count < places.count else { return false }
    places[tail] = number
    tail = next(tail)
    count += 1
    return true
  }

  mutating func pop() -> Int? {
    guard count > 0 else { return nil }
    defer {
      head = next(head)
      count -= 1
    }
    return places[head]
  }
}

struct RingSpecification: Specification {
  enum Command { case push(Int), pop }
  enum Response: Equatable { case pushed(Bool), popped(Int?) }
  var expected: [Int] = []

  func command(_ draw: inout Draw) throws -> Command {
    try draw(.oneOf(.constant(.pop), Generator.integers(in: 0...9).map(Command.push)))
  }

  mutating func apply(_ command: Command) -> Response {
    switch command {
    case .push(let number):
      guard expected.count < 4 else { return .pushed(false) }
      expected.append(number)
      return .pushed(true)
    case .pop: return .popped(expected.isEmpty ? nil : expected.removeFirst())
    }
  }

  static func makeSystem() -> RingBuffer { RingBuffer() }

  static func perform(_ command: Command, on system: inout RingBuffer) -> Response {
    switch command {
    case .push(let number): .pushed(system.push(number))
    case .pop: .popped(system.pop())
    }
  }
}

/// A door that breaks when it is opened for the third time.
struct DoorSpecification: Specification {
  enum Command { case open, close, knock }
  var isOpen = false

  func command(_ draw: inout Draw) throws -> Command {
    try draw(.elements(of: [.knock, .close, .open]))
  }

  func allows(_ command: Command) -> Bool {
    switch command {
    case .open: !isOpen
    case .close: isOpen
    case .knock: true
    }
  }

  mutating func apply(_ command: Command) -> Bool {
    precondition(allows(command))
    if command != .knock { isOpen.toggle() }
    return true
  }

  static func makeSystem() -> Int { 0 }

  static func perform(_ command: Command, on opened: inout Int) -> Bool {
    opened += command == .open ? 1 : 0
    return true
  }

  func check(_ opened: Int) throws { try expect(opened < 3, "worn out") }
}
