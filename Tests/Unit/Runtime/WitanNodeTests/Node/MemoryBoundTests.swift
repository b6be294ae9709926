import Foundation
import Testing
import Witan

@testable import WitanNode

struct MemoryBoundTests {
  private static let guide = URL(filePath: #filePath)
    .appending(path: "../../../../../../Sources/Documentation/Operate/Nodes.md").standardized

  private func bound(members: Int = 4, _ change: (inout Parameters) -> Void = { _ in }) throws
    -> MemoryBound
  {
    var parameters = Parameters()
    change(&parameters)
    return try NodeFixture(1).configuration(of: 0)
      .memoryBound(members: members, parameters: parameters)
  }

  @Test func `a node of four needs at most 800 MiB by default, and the guide lists each part`()
    throws
  {
    let bound = try bound()
    #expect(bound.bytes <= 800 << 20)
    let guide = try String(contentsOf: Self.guide, encoding: .utf8)
    for (name, bytes) in bound.parts {
      #expect(guide.contains("| \(name) | \(((bytes - 1) >> 20) + 1) |"))
    }
  }

  @Test func `each follower adds what the guide says`() throws {
    let configuration = try NodeFixture(1).configuration(of: 0)
    let bytes = [0, 1].map {
      configuration.memoryBound(members: 4, followers: $0, parameters: Parameters()).bytes
    }
    let sentence =
      "each follower that the node feeds adds \(((bytes[1] - bytes[0] - 1) >> 20) + 1) MiB"
    #expect(try String(contentsOf: Self.guide, encoding: .utf8).contains(sentence))
  }

  @Test func `the bound follows the members and the parameters`() throws {
    let usual = try bound().bytes
    let mebibytes = ((try bound(members: 5).bytes - usual - 1) >> 20) + 1
    #expect(mebibytes == 29)
    #expect(try bound { $0.window *= 2 }.bytes > usual + (128 << 20))
    #expect(try bound { $0.blockBudget *= 2 }.bytes > usual)
  }
}
