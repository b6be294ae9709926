import Testing
import WitanPropertyKit
import WitanTestSupport

@testable import Witan

/// A part of the engine that adapts to trouble: a back-off, a window, an estimate, or a mark of
/// overload.
protocol AdaptivePart: SendableMetatype {
  /// The number of good rounds within which it returns to normal.
  static var rounds: Int { get }

  init() throws
  /// One step of trouble.
  mutating func disturb(_ draw: inout Draw)
  mutating func runGoodRound()
  /// What isn't normal yet, or nil.
  var abnormality: String? { get }
}

/// Everything that adapts comes back. A part that doesn't only makes a cluster slower, so campaigns
/// can't tell it from bad luck.
struct AdaptationTests {
  private static let parts: [any AdaptivePart.Type] = [
    ViewTimeouts.self, ExecutionLead.self, SaveDelays.self, MempoolOverload.self, Allowances.self,
    TransferTimeouts.self, ClientTimeouts.self, BusyBackoff.self, RequestSize.self,
    SlowMembers.self,
  ]

  @Test(arguments: parts.map { "\($0)" })
  func `after any disturbance, good rounds bring it back to normal`(name: String) {
    func check<Part: AdaptivePart>(_: Part.Type) {
      property(name, cases: isSweeping ? 100 : 25) { draw in
        var part = try Part()
        for _ in 0..<(draw.chance(0.5) ? Part.rounds : 0) { part.runGoodRound() }
        for _ in 0..<draw.integer(in: 1...100) { part.disturb(&draw) }
        draw.cover(atLeast: 0.2, "it was disturbed", when: part.abnormality != nil)

        for _ in 0..<Part.rounds { part.runGoodRound() }
        #expect(part.abnormality == nil)
        part.runGoodRound()
        #expect(part.abnormality == nil, "it doesn't stay normal")
      }
    }
    for part in Self.parts where "\(part)" == name { check(part) }
  }

  @Test func `a transfer resumes within a second after each outage, not only the first`() throws {
    var transfer = try TransferTimeouts()
    for _ in 0..<8 { #expect(transfer.recoveryAfterOutage() <= .seconds(1)) }
  }
}

extension Draw {
  /// From a millisecond to a minute, with each magnitude equally likely.
  mutating func span() -> Micros { .milliseconds(integer(in: 1...(1 << integer(in: 0...16)))) }
}
