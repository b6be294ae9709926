import Foundation
import Testing
import WitanTestSupport

@testable import WitanCommand
@testable import WitanSystem

struct TextFileTests {
  private let folder: TemporaryFolder

  init() throws { folder = try TemporaryFolder() }

  private var names: [String] {
    get throws { try FileManager.default.contentsOfDirectory(atPath: folder.path(".")).sorted() }
  }

  @Test func `replacing a file keeps its mode and links to it`() throws {
    let file = try folder.write("old", to: "page.html")
    #expect(chmod(file, 0o640) == 0)
    let link = folder.path("latest.html")
    try FileManager.default.createSymbolicLink(atPath: link, withDestinationPath: "page.html")
    try TextFile.write("new", to: link)
    #expect(try folder.text("page.html") == "new")
    var status = stat()
    #expect(lstat(file, &status) == 0 && status.st_mode & 0o777 == 0o640)
    #expect(try FileManager.default.destinationOfSymbolicLink(atPath: link) == "page.html")
    #expect(try names == ["latest.html", "page.html"])
  }

  @Test func `a file stays unchanged if the disk is full`() throws {
    let file = try folder.write("old\n", to: "run.scenario")
    let new = folder.path("new.scenario")
    for path in [file, new] {
      let run = try ProcessRun.onFullDisk("simulate", "--save-scenario", path)
      #expect(run.code == 5)
      #expect(run.errors.contains(": can't write it: File too large; "), "\(run.errors)")
    }
    #expect(try folder.text("run.scenario") == "old\n")
    #expect(try names == ["run.scenario"])
  }
}
