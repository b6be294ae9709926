import Foundation
import Synchronization
import WitanTesting

// Six applications. Each makes one classic mistake unless it is correct.

/// Counts votes, and returns the candidate who leads.
struct Poll: StateMachine {
  var isCorrect = false
  var votes: [UInt8: UInt8] = [:]

  mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
    for operation in request.operations { votes[operation[0], default: 0] &+= 1 }
    let candidates = isCorrect ? votes.sorted { $0.key < $1.key } : Array(votes)
    return candidates.max { $0.value < $1.value }.map { [$0.key] } ?? []
  }

  var snapshot: [UInt8] { votes.sorted { $0.key < $1.key }.flatMap { [$0, $1] } }

  mutating func restore(_ snapshot: [UInt8]) {
    votes = [:]
    for index in 0..<snapshot.count / 2 { votes[snapshot[2 * index]] = snapshot[2 * index + 1] }
  }
}

/// Grants a lock for an hour, and returns its owner.
struct Lease: StateMachine {
  var isCorrect = false
  var owner: [UInt8] = []
  var end: UInt64 = 0

  mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
    let now =
      isCorrect ? header.timestamp.rawValue / 1_000_000 : UInt64(Date().timeIntervalSince1970)
    if now >= end { (owner, end) = (request.operations[0], now + 3_600) }
    return owner
  }

  var snapshot: [UInt8] { end.bytes + owner }

  mutating func restore(_ snapshot: [UInt8]) {
    (owner, end) = (Array(snapshot.dropFirst(8)), UInt64(bytes: snapshot))
  }
}

/// Stores readings, and returns the highest.
struct Gauge: StateMachine {
  var isCorrect = false
  var readings: [UInt8] = []
  var cachedMaximum: UInt8 = 0

  mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
    for operation in request.operations {
      readings.append(operation[0])
      cachedMaximum = max(cachedMaximum, operation[0])
    }
    return [cachedMaximum]
  }

  var snapshot: [UInt8] { readings }

  mutating func restore(_ snapshot: [UInt8]) {
    readings = snapshot
    if isCorrect { cachedMaximum = readings.max() ?? 0 }
  }
}

/// Stores names in a map, and returns how many it was sent.
struct Register: MapApplication {
  var isCorrect = false
  var state = StateMap()
  var count: UInt64 = 0

  mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
    if isCorrect { count = UInt64(bytes: (try? state.value(of: [])) ?? []) }
    count += 1
    if isCorrect { try? state.set([], to: count.bytes) }
    for name in request.operations { try? state.set([1] + name, to: []) }
    return count.bytes
  }
}

/// Returns a new number for each request.
struct Tickets: StateMachine {
  static let printer = Atomic<UInt64>(0)
  var isCorrect = false
  var last: UInt64 = 0

  mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
    last = isCorrect ? last + 1 : Self.printer.add(1, ordering: .relaxed).newValue
    return last.bytes
  }

  var snapshot: [UInt8] { last.bytes }

  mutating func restore(_ snapshot: [UInt8]) { last = UInt64(bytes: snapshot) }
}

/// Adds up donations.
struct Fund: StateMachine {
  var isCorrect = false
  var total: UInt64 = 0

  mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
    for amount in request.operations.map(UInt64.init(bytes:)) {
      if isCorrect, amount > .max - total { continue }
      total += amount
    }
    return total.bytes
  }

  static let lineOfAddition = #line - 5

  var snapshot: [UInt8] { total.bytes }

  mutating func restore(_ snapshot: [UInt8]) { total = UInt64(bytes: snapshot) }
}

extension UInt64 {
  var bytes: [UInt8] { withUnsafeBytes(of: bigEndian, Array.init) }

  init(bytes: [UInt8]) { self = bytes.prefix(8).reduce(0) { $0 << 8 | UInt64($1) } }
}

func digit(_ draw: inout Draw) throws -> [UInt8] { [try draw(.integers(in: 0..<10))] }

func amount(_ draw: inout Draw) throws -> [UInt8] { try draw(Generator<UInt64>.integers()).bytes }
