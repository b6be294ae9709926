import Foundation

/// Runs transcripts and compares or records their effects.
enum TranscriptRun {
  /// Whether `WITAN_RECORD=1` is set.
  static let isRecording = ProcessInfo.processInfo.environment["WITAN_RECORD"] == "1"

  static let files: [String] = {
    let names = (try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? []
    return names.filter { $0.hasSuffix(".txt") }.sorted()
  }()

  static let cases: [Transcript.Case] = files.flatMap { file in (try? read(file))?.cases ?? [] }

  static func read(_ file: String) throws -> Transcript {
    let text = try String(contentsOf: folder.appending(path: file), encoding: .utf8)
    return try Transcript(file: file, text: text)
  }

  static let folder = URL(filePath: #filePath).deletingLastPathComponent()
    .deletingLastPathComponent().appending(path: "Transcripts")

  /// The effects of each step.
  static func outputs(of item: Transcript.Case) throws -> [[String]] {
    let (outputs, error) = attempt(item)
    if let error { throw error }
    return outputs
  }

  /// The effects of each step up to the first invalid command.
  private static func attempt(
    _ item: Transcript.Case
  ) -> (outputs: [[String]], error: TranscriptError?) {
    var network: ScriptedNetwork?
    var outputs: [[String]] = []
    for step in item.steps {
      network?.output = []
      for (line, text) in step.commands {
        do {
          var words = try Words(text)
          if network == nil {
            network = try ScriptedNetwork.begin(&words)
            try words.finish()
          } else {
            try network?.run(&words)
          }
        } catch {
          outputs.append(network?.output ?? [])
          return (outputs, TranscriptError(item.file, line, "\(error)"))
        }
      }
      outputs.append(network?.output ?? [])
    }
    return (outputs, nil)
  }

  /// The difference between expected and actual effects; nil if there is none.
  static func difference(in item: Transcript.Case) throws -> String? {
    for (step, actual) in zip(item.steps, try outputs(of: item)) where step.expected != actual {
      return difference(
        from: step.expected, to: actual, file: item.file, firstLine: step.expectedLine)
    }
    return nil
  }

  /// Missing lines with `-` and additional ones with `+`, numbered as in the file.
  static func difference(
    from expected: [String], to actual: [String], file: String, firstLine: Int
  ) -> String {
    let changes = actual.difference(from: expected)
    let marked = changes.removals.map { ($0, "-") } + changes.insertions.map { ($0, "+") }
    return marked.map { change, mark in
      switch change {
      case .remove(let offset, let line, _), .insert(let offset, let line, _):
        "\(mark) \(file):\(firstLine + offset): \(line)"
      }
    }.joined(separator: "\n")
  }

  /// The transcript with its actual effects, and all mistakes and broken invariants.
  static func recorded(_ transcript: Transcript) -> (Transcript, faults: [TranscriptError]) {
    var transcript = transcript
    var faults: [TranscriptError] = []
    for index in transcript.cases.indices {
      let (outputs, error) = attempt(transcript.cases[index])
      if let error { faults.append(error) }
      var next = outputs.makeIterator()
      for part in transcript.cases[index].parts.indices {
        guard case .step(var step) = transcript.cases[index].parts[part] else { continue }
        step.expected = next.next() ?? []
        for line in step.expected where line.contains("BROKEN") {
          faults.append(TranscriptError(transcript.file, step.expectedLine, line))
        }
        transcript.cases[index].parts[part] = .step(step)
      }
    }
    return (transcript, faults)
  }
}
