import Witan
import WitanEvents
import WitanProgram
import WitanSimulation
import WitanText

extension RunReport {
  /// The behaviour of a faulty replica, and its consequences.
  func facts(of culprit: Run.Culprit) -> [Fact] {
    let counts = run.cluster.machines[culprit.machine].misbehaviour
    let roles = scenario.roles(of: culprit.name)
    let actions: [(name: String, count: UInt64, text: String)] = [
      ("injected", counts.fabricated, "injected"), ("withheld", counts.withheld, "withheld"),
      ("delayed", counts.delayed, "delayed"), ("ignored", counts.ignored, "ignored"),
      ("wrongVerdicts", counts.wrongVerdicts, "wrongVerdicts"),
      ("crashes", counts.crashes, counts.crashes == 1 ? "crash" : "crashes"),
    ]
    let text = actions.filter { $0.count > 0 }.map { "\(Human.count($0.count)) \($0.text)" }
    let convicted =
      culprit.convictedAt.map { "at \(Human.time($0))" }
      ?? (run.evidence.contains { $0.culprit == culprit.name }
        ? "after the run, by an audit of the journals" : "no")
    return [
      .text("faulty", run.cluster.label(of: culprit.machine), .strong),
      Fact("replica", .count(culprit.name.rawValue)),
      Fact("machine", .count(culprit.machine)),
      Fact("adversaries", .strings(roles), "adversary", roles.joined(separator: ", ")),
      .text("messages", text.isEmpty ? "none changed" : text.joined(separator: ", ")),
    ] + actions.map { Fact($0.name, .unsigned($0.count)) } + [
      Fact("givenUp", .unsigned(culprit.suspicions), "suspected"),
      Fact("refused", .unsigned(culprit.refusals), "refused"),
      Fact("convictedMillis", .optional(culprit.convictedAt, JSON.millis)),
      .text("convicted", convicted),
    ]
  }

  func json(_ violation: Violation) -> JSON {
    [
      "kind": .string(violation.kind.rawValue), "replica": .count(violation.node),
      "sequence": .unsigned(violation.sequence.rawValue), "detail": .string(violation.detail),
      "atMillis": .millis(violation.time), "story": .optional(violation.story, \.json),
    ]
  }

  func printViolations(to output: Output) {
    // The headline has the only one.
    guard judgement.violations.count > 1 else { return }
    output.line()
    output.line(output.paint("Violations:", .strong))
    let limit = 12
    for violation in judgement.violations.prefix(limit) {
      output.line("  \(violation)")
    }
    let hidden = judgement.violations.count - limit
    if hidden > 0 { output.line("  and \(hidden) more") }
  }

  /// Evidence against a replica.
  struct FoundEvidence {
    let culprit: ReplicaID
    let isFalseVote: Bool
    let words: String
    let bytes: [UInt8]

    var json: JSON {
      [
        "culprit": .count(culprit.rawValue), "detail": .string(words),
        "bytes": .string(Hex.encode(bytes)),
      ]
    }
  }

  var evidence: [FoundEvidence] {
    run.evidence.map {
      FoundEvidence(culprit: $0.culprit, isFalseVote: false, words: $0.words, bytes: $0.encoded)
    }
      + run.oracle.accountability.falseVotes.map {
        FoundEvidence(culprit: $0.culprit, isFalseVote: true, words: $0.words, bytes: $0.encoded)
      }
      + run.oracle.accountability.falseEndorsements.map {
        FoundEvidence(culprit: $0.culprit, isFalseVote: true, words: $0.words, bytes: $0.encoded)
      }
  }

  /// Prints the first evidence of each kind against each replica.
  func printEvidence(to output: Output) {
    let groups = evidence.grouped { "\($0.culprit) \($0.isFalseVote)" }
    guard !groups.isEmpty else { return }
    output.line()
    output.line(output.paint("Evidence:", .strong))
    for (_, allEvidence) in groups {
      let more =
        allEvidence.count > 1 ? " (\((allEvidence.count - 1).counted("similar case")) omitted)" : ""
      output.line(
        "  \(output.paint("\(allEvidence[0].culprit)", .strong)) \(allEvidence[0].words)\(more)")
    }
  }
}

extension Denunciation {
  /// The fault, as it reads after a name.
  var words: String {
    "voted for block \(header.digest.short) at #\(header.height) in view "
      + "\(vote.statement.view), which contains invalid claims"
  }
}
