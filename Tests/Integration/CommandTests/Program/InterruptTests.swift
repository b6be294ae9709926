import Foundation
import Harness
import Testing

struct InterruptTests {
  /// The first line arrives through a pipe while the command runs, and the summary after ctrl-C.
  @Test(arguments: [
    ("simulate --application store --blocks 1000000 --limit 100000s", "unknown: interrupted"),
    ("rollup fernet --timesteps 10000000 --trace", "rounds without a block"),
  ])
  func `ctrl-C prints a summary and ends the process by the signal`(call: String, summary: String)
    throws
  {
    let (process, pipe) = (Process(), Pipe())
    // The test runner may ignore or block the signal.
    process.executableURL = URL(filePath: "/usr/bin/env")
    process.arguments =
      ["--default-signal=INT", ProcessCluster.witan]
      + call.split(separator: " ").map(String.init)
    (process.standardOutput, process.standardError) = (pipe, pipe)
    try process.run()
    try pipe.fileHandleForWriting.close()
    #expect(!pipe.fileHandleForReading.availableData.isEmpty)
    process.interrupt()
    let text = String(decoding: try pipe.fileHandleForReading.readToEnd() ?? Data(), as: UTF8.self)
    process.waitUntilExit()
    #expect(text.contains(summary) && text.hasSuffix("the results are incomplete\n"))
    #expect(process.terminationReason == .uncaughtSignal && process.terminationStatus == SIGINT)
  }
}
