import Witan
import WitanDraw
import WitanEvents
import WitanPropertyKit
import WitanRollupEvents

/// Plausible events of a few validators, without a simulation.
struct ToyNetwork {
  let validators: Int
  let epochLength: UInt32
  private var events: [Event] = []
  private var number: UInt64 = 0

  static let slotLength: UInt64 = 12_000_000

  static func histories(slots: ClosedRange<UInt32>) -> Generator<[Event]> {
    Generator { draw in
      var network = ToyNetwork(
        validators: try draw(.integers(in: 2...7)), epochLength: try draw(.integers(in: 1...4)))
      for slot in 0..<(try draw(.integers(in: slots))) { try network.run(slot, &draw) }
      // Keep the order of recording for equal times.
      return network.events.enumerated().sorted {
        ($0.element.time.rawValue, $0.offset) < ($1.element.time.rawValue, $1.offset)
      }.map(\.element)
    }
  }

  init(validators: Int, epochLength: UInt32) {
    self.validators = validators
    self.epochLength = epochLength
  }

  private mutating func add(
    _ kind: EventKind, _ slot: UInt32, after delay: UInt64 = 0, by actor: Int? = nil,
    to subject: Int? = nil, value: UInt64 = 0, detail: UInt8 = 0, hops: UInt16 = 0
  ) {
    events.append(
      Event(
        kind, at: Micros(UInt64(slot) * Self.slotLength + delay), slot: slot,
        actor: actor.map { NodeID($0) } ?? .noNode, subject: subject.map { NodeID($0) } ?? .noNode,
        value: value, detail: detail, extra: UInt64(hops)))
  }

  private mutating func run(_ slot: UInt32, _ draw: inout Draw) throws {
    if slot % epochLength == 0 {
      add(.epochStart, slot, value: UInt64(slot / epochLength))
      add(.committeeSelected, slot, hops: UInt16(validators - 1))
      for node in 0..<validators - 1 { add(.committeeMember, slot, to: node, value: UInt64(node)) }
    }
    add(.slotStart, slot, value: Self.slotLength)
    for node in 0..<validators where draw.chance(0.2) {
      add(draw.chance(0.5) ? .nodeOnline : .nodeOffline, slot, to: node)
      if draw.chance(0.3) {
        add(.nodeSynced, slot, after: draw.integer(in: 0...20_000_000), to: node)
      }
    }
    if draw.chance(0.2) { add(.partitionChanged, slot, value: 2, hops: draw.integer(in: 1...3)) }
    let proposer = draw.integer(in: 0...validators - 1)
    add(.proposerAssigned, slot, to: proposer)
    add(.slotEnd, slot, after: Self.slotLength)
    guard draw.chance(0.8) else { return }
    add(.blockProposed, slot, after: 1, by: proposer, value: 100)
    spread(.blockReceived, slot, after: 1, by: proposer, &draw)
    for node in 0..<validators - 1 where draw.chance(0.7) {
      // Some events are late by several slots.
      let time: UInt64 = draw.integer(in: 0...(draw.chance(0.1) ? 60_000_000 : 8_000_000))
      add(.attestationCreated, slot, after: time, by: node, value: time)
      spread(.attestationReceived, slot, after: time, by: node, &draw)
    }
    add(.l1Submission, slot, after: 6_000_000, by: proposer, detail: draw.integer(in: 0...2))
    guard draw.chance(0.8) else { return }
    number += 1
    add(.pendingBlock, slot, after: 13_000_000, by: proposer, value: number)
    for node in 0..<validators - 1 where draw.chance(0.5) {
      add(.attestationOnL1, slot, after: 13_000_000, by: node, to: proposer)
    }
    if draw.chance(0.3) { add(.provenBlock, slot, after: 20_000_000, value: number) }
    if draw.chance(0.3) { add(.finalisedBlock, slot, after: 30_000_000, value: number) }
  }

  private mutating func spread(
    _ kind: EventKind, _ slot: UInt32, after time: UInt64, by author: Int, _ draw: inout Draw
  ) {
    for node in 0..<validators where node != author && draw.chance(0.8) {
      add(
        kind, slot, after: time + draw.integer(in: 0...2_000_000), by: author, to: node,
        value: UInt64(draw.integer(in: 0...validators - 1)), hops: draw.integer(in: 1...3))
    }
  }
}
