import Foundation
import Testing

/// Protocol exchanges as text files in `Transcripts`.
struct TranscriptTests {
  @Test(.enabled(if: !TranscriptRun.isRecording), arguments: TranscriptRun.cases)
  func `replicas act as the transcript shows`(_ item: Transcript.Case) throws {
    if let difference = try TranscriptRun.difference(in: item) {
      Issue.record(
        "\(item) shows (-) what doesn't happen, and something else does (+):\n\(difference)")
    }
  }

  @Test(arguments: TranscriptRun.files)
  func `every case of a transcript has effects`(_ file: String) throws {
    let transcript = try TranscriptRun.read(file)
    #expect(!transcript.cases.isEmpty)
    for item in transcript.cases where !TranscriptRun.isRecording {
      #expect(item.steps.contains { !$0.expected.isEmpty }, "\(item)")
      #expect(!item.steps.contains { $0.expected.contains { $0.contains("BROKEN") } }, "\(item)")
    }
  }

  @Test func `all transcripts are found`() {
    #expect(TranscriptRun.files.count == 11)
    #expect(TranscriptRun.cases.count >= 90)
  }

  @Test(.enabled(if: TranscriptRun.isRecording), arguments: TranscriptRun.files)
  func `effects are recorded, and a change fails the run`(_ file: String) throws {
    let earlier = try TranscriptRun.read(file)
    let (transcript, faults) = TranscriptRun.recorded(earlier)
    let url = TranscriptRun.folder.appending(path: file)
    try transcript.text.write(to: url, atomically: true, encoding: .utf8)
    for fault in faults { Issue.record("\(fault)") }
    guard transcript.text != earlier.text else { return }
    Issue.record("\(file) was recorded: read what changed, then run again without WITAN_RECORD")
  }
}
