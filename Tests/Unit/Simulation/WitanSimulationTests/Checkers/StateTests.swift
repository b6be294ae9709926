import Testing
import WitanCrypto

@testable import Witan
@testable import WitanSimulation

/// The checkers for states, certificates and clients' answers.
struct StateTests {
  private let recording: RecordedRun

  init() throws { recording = try #require(RecordedRun.usual) }

  @Test func `a wrong state at a checkpoint is detected`() {
    let found = recording.findings(once: { observation in
      guard observation.node == 2, case .reached(let sequence, _) = observation.event else {
        return nil
      }
      return [.reached(sequence, root: .zero)]
    })
    #expect(found.map(\.kind) == [.state])
    #expect(found.first?.node == 2)
  }

  @Test func `a wrong state after a restart is detected`() {
    let found = recording.findings(once: { observation in
      guard case .restored(let sequence, _) = observation.event else { return nil }
      return [.restored(sequence, root: .zero)]
    })
    #expect(found.map(\.kind) == [.state])
  }

  @Test func `the installation of a false state is detected`() throws {
    var certificate: CheckpointCertificate?
    for observation in recording.observations {
      if case .report(.stable(let stable)) = observation.event { certificate = stable }
    }
    let summary = try #require(certificate?.summary)
    #expect(recording.findings(after: [(1, .installed(summary))]) == [])
    let other = CheckpointSummary(
      sequence: summary.sequence, lastBlock: summary.lastBlock, timestamp: summary.timestamp,
      applicationRoot: .zero, systemRoot: summary.systemRoot, epoch: 0, members: summary.members)
    #expect(recording.findings(after: [(1, .installed(other))]).map(\.kind) == [.state])
  }

  @Test func `a vote for a wrong checkpoint is detected`() {
    let found = recording.findings(once: { observation in
      guard observation.node == 2,
        case .sent(.checkpoint(let signed), let receiver) = observation.event
      else { return nil }
      let lie = Statement(
        .checkpoint, epoch: 0, sequence: signed.statement.sequence, digest: .zero)
      return [.sent(.checkpoint(recording.sign(lie, by: 2)), to: receiver)]
    })
    #expect(found.first?.kind == .state)
  }

  @Test func `a wrong result in a reply is detected`() {
    let found = recording.findings(once: { observation in
      guard observation.node == 1, observation.time > .seconds(4),
        case .replied(let reply) = observation.event, case .result = reply.body.outcome
      else { return nil }
      var body = reply.body
      body.outcome = .result([9, 9, 9])
      return [
        .replied(
          Reply.signed(
            [body], epoch: 0, view: 0, sequence: reply.statement.sequence, by: 1,
            with: recording.members[1], chain: recording.context.genesis.digest)[0])
      ]
    })
    #expect(found.map(\.kind) == [.state])
  }

  @Test func `an answer from the state of an earlier epoch is detected`() throws {
    let scenario = try Scenario(
      parsing: "checkpoint 2\nwindow 4\nepoch 4\nblocks 20\n0us reconfigure 0 1 2 3:2")
    var run = try Run(scenario)
    _ = run.complete(scenario)
    let body = AnswerBody(
      client: run.cluster.clients[0].signer.publicKey, query: .zero, outcome: .result([]))
    let end = try #require(run.cluster.replica(at: 0).lineage.changes(after: 0).first).certificate
      .sequence
    for sequence in [end, end.previous] {
      let answer = Answer(
        .answer, body, epoch: 1, view: 0, sequence: sequence, by: 1, with: recording.members[1],
        chain: .zero)
      run.oracle.observe(Observation(time: run.cluster.now, node: 1, event: .answered(answer)))
    }
    #expect(run.violations.map(\.sequence) == [end.previous])
  }

  @Test func `an answer to a client without permission is detected`() throws {
    let scenario = try Scenario(parsing: "clients 2\nlimit 60s\n0us..50s restrict 1")
    var run = try Run(scenario)
    run.advance(scenario, until: .seconds(2))
    try #require(run.cluster.governance.isRestricted && run.isSafe)
    let sequence = run.cluster.replica(at: 0).executed.next
    let findings = run.cluster.clients.map { client in
      let body = AnswerBody(client: client.signer.publicKey, query: .zero, outcome: .result([]))
      let answer = Answer(
        .answer, body, epoch: 0, view: 0, sequence: sequence, by: 1, with: recording.members[1],
        chain: .zero)
      var oracle = run.oracle
      oracle.observe(Observation(time: run.cluster.now, node: 1, event: .answered(answer)))
      return oracle.violations.contains { $0.detail == "answers a client that has no permission" }
    }
    #expect(findings == [false, true])
  }

  @Test func `a wrong result accepted by a client is detected`() throws {
    var checker = StateChecker(recording.context)
    var last: (client: Int, finished: FinishedCall, sequence: SequenceNumber)?
    for observation in recording.observations {
      checker.observe(observation)
      if case .finished(let finished) = observation.event,
        let sequence = try? finished.result.get().block
      {
        last = (observation.node, finished, sequence)
      }
    }
    #expect(checker.violations == [])
    let (client, finished, sequence) = try #require(last)
    let call = Observation(
      time: 0, node: client, event: .called(ClientCall(.commands([[9]])), tag: finished.tag))
    checker.observe(call)
    let lie = finished.changed(CallOutcome([.success([9])], in: sequence))
    checker.observe(Observation(time: finished.time, node: client, event: .finished(lie)))
    #expect(checker.violations.map(\.kind) == [.state])
    checker.observe(call)
    let early = finished.changed(CallOutcome([.success([9])], in: sequence.advanced(by: 1_000)))
    checker.observe(Observation(time: finished.time, node: client, event: .finished(early)))
    #expect(checker.violations.map(\.kind) == [.state, .state])
  }

  @Test func `misplaced checkpoints and ends of epochs are detected`() {
    func found(isCheckpoint: Bool, mayEndEpoch: Bool) -> [String] {
      recording.findings(once: { observation in
        observation.execution(at: 7, on: 1).map {
          [.executed($0.changed(isCheckpoint: isCheckpoint, mayEndEpoch: mayEndEpoch))]
        }
      }).map(\.detail)
    }
    #expect(found(isCheckpoint: false, mayEndEpoch: false) == [])
    #expect(
      found(isCheckpoint: true, mayEndEpoch: false) == ["takes a checkpoint where none is due"])
    #expect(
      found(isCheckpoint: false, mayEndEpoch: true) == ["ends an epoch where none may end"])
  }

  @Test func `a decision with an invalid certificate is detected`() {
    func found(_ change: (CommitCertificate) -> CommitCertificate) -> [Violation.Kind] {
      recording.findings(once: { observation in
        guard observation.node == 1,
          case .report(.decided(let certificate, let header)) = observation.event
        else { return nil }
        return [.report(.decided(change(certificate), header))]
      }).map(\.kind)
    }
    func with(_ certificate: CommitCertificate, _ commits: SignatureSet) -> CommitCertificate {
      CommitCertificate(
        epoch: certificate.epoch, view: certificate.view, sequence: certificate.sequence,
        digest: certificate.digest, commits: commits)
    }
    #expect(found { $0 } == [])
    let tooFew = found {
      var seats = $0.commits.seats
      seats.remove(seats.last ?? Seat(0))
      return with(
        $0, SignatureSet(seats: seats, signatures: Array($0.commits.signatures.dropLast())))
    }
    #expect(tooFew == [.certificate])
    let forged = found {
      with(
        $0,
        SignatureSet(
          seats: $0.commits.seats,
          signatures: Array($0.commits.signatures.dropLast()) + [Signature()]))
    }
    #expect(forged == [.certificate])
  }

  @Test func `a certificate for another block is detected`() {
    let found = recording.findings(once: { observation in
      guard observation.node == 1,
        case .report(.decided(let certificate, let header)) = observation.event
      else { return nil }
      return [.report(.decided(certificate, recording.other(than: header).header))]
    })
    #expect(found.map(\.kind) == [.certificate])
  }

  @Test func `a checkpoint without a quorum is detected`() {
    let found = recording.findings(once: { observation in
      guard case .report(.stable(let stable)) = observation.event else { return nil }
      var seats = stable.signatures.seats
      seats.remove(seats.last ?? Seat(0))
      let signatures = SignatureSet(
        seats: seats, signatures: Array(stable.signatures.signatures.dropLast()))
      return [
        .report(
          .stable(
            CheckpointCertificate(
              summary: stable.summary, epoch: stable.epoch, signatures: signatures)))
      ]
    })
    #expect(found.map(\.kind) == [.certificate])
  }

  @Test func `a replica that reports a diverged state is detected`() {
    let event = Observation.Event.report(.diverged(4, own: .zero, certified: .zero))
    #expect(recording.findings(after: [(1, event)]).map(\.kind) == [.state])
    #expect(recording.findings(faulty: [1], after: [(1, event)]) == [])
  }

  /// The violations if the first completion that `change` replaces is reported instead.
  private func kinds(
    _ change: (_ node: Int, FinishedCall) -> CallOutcome?
  ) -> [Violation.Kind] {
    recording.findings(once: { observation in
      guard case .finished(let finished) = observation.event,
        let completion = change(observation.node, finished)
      else { return nil }
      return [.finished(finished.changed(completion))]
    }).map(\.kind)
  }

  @Test func `a wrong certified read is detected`() {
    func found(_ change: ([CallResult], SequenceNumber) -> CallOutcome) -> [Violation.Kind] {
      kinds { node, finished in
        guard node == 5, finished.tag >= 100,
          case .success(let outcome) = finished.result
        else { return nil }
        return change(outcome.results, outcome.block)
      }
    }
    let other = [CallResult(RowList())]
    #expect(found { CallOutcome($0, in: $1) } == [])
    #expect(found { CallOutcome(other, in: $1) } == [.state])
    #expect(found { answer, _ in CallOutcome(answer, in: 3) } == [.state, .completion])
    #expect(found { CallOutcome($0, in: $1.next) } == [.state])
  }

  @Test func `a stale fast read and a write with a wrong previous value are detected`() {
    let read = kinds { node, finished in
      guard node == 4, finished.tag == 105, let sequence = try? finished.result.get().block
      else { return nil }
      return CallOutcome([CallResult([2, 0] as [UInt8])], in: sequence)
    }
    #expect(Set(read) == [.state])
    let write = kinds { _, finished in
      guard finished.tag == 9, let sequence = try? finished.result.get().block else {
        return nil
      }
      return CallOutcome([CallResult([UInt8]())], in: sequence)
    }
    #expect(Set(write) == [.state])
    let early = kinds { node, finished in
      guard node == 4, finished.tag == 105, let outcome = try? finished.result.get() else {
        return nil
      }
      return CallOutcome(outcome.results, in: 1)
    }
    #expect(early.contains(.linearisability))
  }
}

extension FinishedCall {
  fileprivate func changed(_ completion: CallOutcome) -> Self {
    Self(time: time, client: client, tag: tag, result: .success(completion))
  }
}
