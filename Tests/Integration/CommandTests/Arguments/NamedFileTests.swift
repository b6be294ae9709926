import Foundation
import Harness
import Testing
import WitanTestSupport

@testable import WitanCommand
@testable import WitanText

struct NamedFileTests {
  private let folder: TemporaryFolder

  init() throws { folder = try TemporaryFolder() }

  @Test(arguments: [
    ("report DIR --out DIR/runs.jsonl", "runs.jsonl"),
    ("campaign shrink DIR/a.scenario --out DIR/a.scenario", "a.scenario"),
    ("simulate --scenario DIR/a.scenario --save-scenario DIR/./a.scenario", "a.scenario"),
  ])
  func `no command overwrites a file that it reads`(line: String, name: String) throws {
    _ = try folder.write("precious", to: name)
    let session = Session(line: line.replacing("DIR", with: folder.path(".")))
    #expect(session.code == .usage)
    #expect(session.errors.contains(" would overwrite a file that is read; give another name\n"))
    #expect(try folder.text(name) == "precious")
  }

  @Test func `standard input isn't overwritten`() throws {
    let executable = ProcessCluster.witan
    let file = try folder.write("precious", to: "a.scenario")
    let call = #""$0" simulate --scenario - --save-scenario "$1" < "$1""#
    let run = try ProcessRun("/bin/bash", ["-c", call, executable, file])
    #expect(run.code == 2 && run.errors.contains("would overwrite a file that is read"))
    #expect(try folder.text("a.scenario") == "precious")
  }

  @Test func `no command overwrites a key`() throws {
    let key = folder.path("a.key")
    #expect(Session("keygen", "--out", key).code == .success)
    #expect(Session("simulate", "--save-scenario", key).errors.contains("would overwrite a key"))
    #expect(try folder.text("a.key").hasPrefix("witan-key"))
  }

  @Test func `a device may be read and written`() {
    let session = Session(line: "report /dev/null --out /dev/null")
    #expect(session.errors.contains("/dev/null: it isn't a database of events"))
  }
}
