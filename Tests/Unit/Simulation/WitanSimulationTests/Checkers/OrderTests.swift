import Testing
import WitanCrypto

@testable import Witan
@testable import WitanSimulation

/// The checkers for agreement and validity detect faults injected into a correct run.
struct OrderTests {
  private let recording: RecordedRun

  init() throws { recording = try #require(RecordedRun.usual) }

  private func kinds(_ violations: [Violation]) -> Set<Violation.Kind> {
    Set(violations.map(\.kind))
  }

  @Test func `a correct run has no violations`() {
    #expect(recording.findings { [$0] } == [])
    #expect(recording.observations.contains { $0.execution(at: 20, on: 3) != nil })
    let isRestarted = recording.observations.contains {
      if case .restored(let sequence, _) = $0.event { sequence > 0 } else { false }
    }
    #expect(isRestarted, "a machine must have come back from a checkpoint")
  }

  @Test func `two blocks at one sequence number are a fork`() {
    let found = recording.findings(once: { observation in
      observation.execution(at: 9, on: 2).map {
        [.executed($0.changed(block: recording.other(than: $0.header)))]
      }
    })
    #expect(found.first?.kind == .fork)
    #expect(found.first?.node == 2)
    #expect(found.first?.sequence == 9)
  }

  @Test func `blocks executed after a restart are compared`() {
    var isBack = false
    let found = recording.findings(once: { observation in
      if observation.node == 3, case .restored = observation.event { isBack = true }
      guard isBack else { return nil }
      return observation.execution(on: 3).map {
        [.executed($0.changed(block: recording.other(than: $0.header)))]
      }
    })
    #expect(kinds(found).contains(.fork))
  }

  @Test func `blocks executed by faulty machines are ignored`() {
    let found = recording.findings(faulty: [2]) { observation in
      guard let execution = observation.execution(at: 9, on: 2) else { return [observation] }
      let block = recording.other(than: execution.header)
      return [
        Observation(
          time: observation.time, node: 2, event: .executed(execution.changed(block: block)))
      ]
    }
    #expect(found == [])
  }

  @Test func `a skipped, repeated or changed execution is detected`() {
    func found(_ change: (Execution) -> [Execution]) -> [Violation] {
      recording.findings(once: { observation in
        observation.execution(at: 7, on: 1).map { change($0).map { .executed($0) } }
      })
    }
    let skipped = found { _ in [] }
    #expect(skipped.first?.kind == .order && skipped.first?.sequence == 8)
    #expect(found { [$0, $0] }.first?.kind == .order)
    #expect(found { [$0.changed(requests: [])] }.first?.kind == .sessions)
    let wrongParent = found {
      [$0.changed(block: recording.other(than: $0.header, previous: .zero))]
    }
    #expect(kinds(wrongParent).isSuperset(of: [.chain, .fork]))
  }

  @Test func `a restart at a state that was never reached is detected`() {
    let found = recording.findings(once: { observation in
      guard case .restored(_, let root) = observation.event else { return nil }
      return [.restored(16, root: root)]
    })
    #expect(kinds(found).contains(.order))
  }

  @Test func `the installation of an older state is detected`() throws {
    let stable = recording.observations.lazy.compactMap { observation -> CheckpointSummary? in
      guard case .report(.stable(let certificate)) = observation.event else { return nil }
      return certificate.summary
    }.first
    let event = Observation.Event.installed(try #require(stable))
    let found = recording.findings(after: [(1, event)])
    #expect(found.map(\.kind) == [.order])
    #expect(found.first?.sequence == stable?.sequence)
  }

  @Test func `a block approved by less than a quorum is detected`() throws {
    let block = try #require(recording.block(at: 6))
    func findings(without nodes: [Int]) -> [Violation] {
      recording.findings { observation in
        guard case .validated(let other, _) = observation.event, other.digest == block.digest,
          nodes.contains(observation.node)
        else { return [observation] }
        return []
      }
    }
    #expect(findings(without: [3]) == [])
    #expect(findings(without: [2, 3]).first?.kind == .unvouched)
    #expect(findings(without: [0, 1, 2, 3]).first?.kind == .unvouched)
  }

  @Test func `a request that no client sent is detected`() throws {
    let request = try #require(recording.block(at: 6)?.requests.first)
    let found = recording.findings { observation in
      guard case .asked(let other) = observation.event, other.digest == request.digest else {
        return [observation]
      }
      return []
    }
    #expect(found.first?.kind == .invalid)
  }

  /// The violations if a block has other requests, of which `runs` run.
  private func findings(
    at sequence: SequenceNumber, having requests: [Request], running runs: [Request]
  ) throws -> [Violation] {
    let own = try #require(recording.block(at: sequence))
    let header = own.header
    let block = Block(
      height: sequence, previous: header.previous, proposer: header.proposer,
      timestamp: header.timestamp, epoch: header.epoch, requests: requests)
    return recording.findings { observation in
      let event: Observation.Event
      switch observation.event {
      case .validated(let other, let verdict) where other.digest == own.digest:
        event = .validated(block, verdict)
      case .executed(let execution) where execution.sequence == sequence:
        event = .executed(execution.changed(block: block, requests: runs))
      default: event = observation.event
      }
      return [Observation(time: observation.time, node: observation.node, event: event)]
    }
  }

  @Test func `a request with a wrong signature is detected`() throws {
    let request = try #require(recording.block(at: 6)?.requests.first)
    let forged = Request(
      client: request.client, number: request.number, expiry: request.expiry,
      operations: Array(request.operations), signature: Signature())
    let found = try findings(at: 6, having: [forged], running: [forged])
    #expect(found.first?.kind == .invalid)
  }

  @Test func `a repeated or skipped request is detected`() throws {
    let before = try #require(recording.block(at: 5)).requests
    let own = try #require(recording.block(at: 6)).requests
    let again = try findings(at: 6, having: own + before, running: own + before)
    #expect(kinds(again).contains(.sessions))
    // A repeated request is allowed in a block as long as it doesn't run.
    let isThere = try findings(at: 6, having: own + before, running: own)
    #expect(!kinds(isThere).contains(.sessions))
    let twice = try findings(at: 6, having: own + own, running: own + own)
    #expect(kinds(twice).contains(.sessions))
    let skipped = try findings(at: 6, having: own, running: [])
    #expect(kinds(skipped).contains(.sessions))
  }

  @Test func `a block that the application rejects is detected`() throws {
    var checker = ValidityChecker(recording.context)
    checker.validate = { $0.header.height == 3 ? .invalid(InvalidBlockError("third")) : .valid }
    for observation in recording.observations { checker.observe(observation) }
    #expect(checker.violations.map(\.sequence) == [3])
    #expect(checker.violations.first?.kind == .invalid)
  }
}
