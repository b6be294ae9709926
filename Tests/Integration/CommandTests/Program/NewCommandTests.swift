import Foundation
import Testing
import WitanTestSupport

/// `.ci/checks/external` builds the package.
struct NewCommandTests {
  @Test func `a package is written once, and only with a usable name`() throws {
    let folder = try TemporaryFolder()
    let clone = URL(inRepository: "Sources").path
    #expect(Session("new", folder.path("tool-shed"), "--witan", clone).code == .success)
    let file = folder.path("tool-shed/Sources/ToolShed/ToolShed.swift")
    #expect(try String(contentsOfFile: file, encoding: .utf8).contains("@main struct ToolShed"))
    let unit = try String(
      contentsOfFile: folder.path("tool-shed/deploy/tool-shed.service"), encoding: .utf8)
    #expect(unit.contains("ExecStart=/usr/local/bin/tool-shed node run"))
    for (name, problem) in [
      ("tool-shed", "exists already"), ("1st", "can't name"), ("table", "uses the name"),
    ] {
      #expect(Session("new", folder.path(name), "--witan", clone).errors.contains(problem))
    }
    #expect(
      Session("new", folder.path("depot"), "--witan", "/").errors.contains("isn't in a clone"))
    #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path("")) == ["tool-shed"])
  }
}
