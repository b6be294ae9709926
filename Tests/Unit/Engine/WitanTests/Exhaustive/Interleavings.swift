@testable import Witan

/// All states that several replicas can reach together. A message may arrive at any time after it
/// was sent, repeatedly or never. The reductions:
///
/// 1. *Tabulated replicas.* A global state is a tuple of local states, and a delivery changes one
///    of them. Deliveries to different replicas commute, so that all their interleavings end in the
///    same tuple, which is visited once. `Participant.Standing` explains why equal local states
///    behave equally.
/// 2. *Classes.* Local states that other replicas can never distinguish are merged.
///    `LocalAutomaton.classes` computes them from the table.
/// 3. *No network state.* A message can be delivered if its sender has sent it. A repeated delivery
///    has no effect (`LocalAutomaton.unrepeatable`).
/// 4. *Equivalent backups.* One table serves for all backups. A test checks this.
struct Interleavings {
  struct Position {
    /// The next class by class and event.
    let next: [[Int]]
    let faces: [LocalAutomaton.Face]
    /// The sender's place and the message that it must have sent, for each event; nil if the event
    /// may happen at any time.
    let needs: [(place: Int, sent: Participant.Sent)?]

    /// `positions` has the places of all replicas by their seats.
    init(_ automaton: LocalAutomaton, positions: [Int: Int]) {
      let classes = automaton.classes
      let count = (classes.max() ?? 0) + 1
      var next = Array(repeating: [Int](), count: count)
      var faces = Array(repeating: automaton.faces[0], count: count)
      for (state, number) in classes.enumerated() where next[number].isEmpty {
        next[number] = automaton.next[state].map { classes[$0] }
        faces[number] = automaton.faces[state]
      }
      self.next = next
      self.faces = faces
      needs = automaton.events.map { event in
        switch event {
        case .verdict: nil
        case .proposal(let block): positions[0].map { ($0, .proposal(block)) }
        case .prepare(let by, let block): positions[by].map { ($0, .prepare(block)) }
        case .commit(let by, let block): positions[by].map { ($0, .commit(block)) }
        }
      }
    }
  }

  let positions: [Position]
  /// All reachable states, and those in which no delivery has an effect any more.
  private(set) var states: [[Int]] = []
  private(set) var ends: [[Int]] = []

  /// Finds all states from the one in which nothing has happened, the first class at each place.
  init(_ positions: [Position]) {
    self.positions = positions
    // The events that have an effect, by position and class.
    let effective = positions.map { position in
      position.next.enumerated().map { own, row in row.indices.filter { row[$0] != own } }
    }
    var seen: Set<Int> = [0]
    var open = [0]
    while let code = open.popLast() {
      let state = decoded(code)
      states.append(state)
      var isEnd = true
      var unit = 1
      for (position, index) in positions.enumerated() {
        let row = index.next[state[position]]
        for event in effective[position][state[position]] {
          if let need = index.needs[event],
            !positions[need.place].faces[state[need.place]].sent.contains(need.sent)
          {
            continue
          }
          isEnd = false
          let moved = code + (row[event] - state[position]) * unit
          if seen.insert(moved).inserted { open.append(moved) }
        }
        unit *= index.next.count
      }
      if isEnd { ends.append(state) }
    }
  }

  private func decoded(_ code: Int) -> [Int] {
    var rest = code
    return positions.map { place in
      defer { rest /= place.next.count }
      return rest % place.next.count
    }
  }

  func faces(_ state: [Int]) -> [LocalAutomaton.Face] {
    state.indices.map { positions[$0].faces[state[$0]] }
  }
}
