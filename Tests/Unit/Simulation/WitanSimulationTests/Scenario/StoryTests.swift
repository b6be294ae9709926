import Testing
import Witan
import WitanCrypto
import WitanLedgerSimulation
import WitanTestSupport

@testable import WitanSimulation

/// Classic scenarios of consensus, in files that can be run with `witan simulate`.
struct StoryTests {
  @Test(arguments: Story.all.sweep(every: 16)) func `a story has the expected outcome`(story: Story)
    throws
  {
    var run = try StoryRun(story.scenario)
    let flaws = run.flaws(in: story.expectations)
    #expect(flaws.isEmpty, "\(story.name)")
    #expect(run.faultsBeginInTime, "all blocks are decided before the last fault begins")
  }

  @Test(arguments: Story.files) func `a story has expectations and its canonical text`(file: String)
    throws
  {
    let story = try Story(file)
    #expect(!story.expectations.isEmpty)
    #expect(story.scenario.story.first?.hasSuffix(":") == false)
    // The file is in canonical form.
    let written = story.scenario.description
    #expect(try Scenario(parsing: written) == story.scenario)
    #expect(written == story.text, "\(written)")
  }

  @Test func `all stories can be read`() {
    let lines = Story.all.map { $0.text.split(separator: "\n").count }.reduce(0, +)
    #expect(Story.all.count == Story.files.count)
    #expect(lines >= 100)
  }
}

extension Story: CustomTestStringConvertible {
  var testDescription: String { name }
}
