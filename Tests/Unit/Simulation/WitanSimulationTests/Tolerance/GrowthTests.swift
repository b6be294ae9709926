import Testing
import WitanTestSupport

@testable import Witan
@testable import WitanSimulation

/// Nothing grows with the number of blocks. The collections are found by reflection, so a new one is
/// covered without a line in `ResourceUsage`.
struct GrowthTests {
  /// The number of elements in all collections within some values, by the path of their property.
  private struct Census {
    private(set) var sizes: [String: Int] = [:]
    private var objects: Set<ObjectIdentifier> = []

    mutating func add(_ value: Any, at path: String) {
      // Pages are the state, which may grow.
      guard !(value is [UInt8]), !(value is any PageSource) else { return }
      let mirror = Mirror(reflecting: value)
      if mirror.displayStyle == .class,
        !objects.insert(ObjectIdentifier(value as AnyObject)).inserted
      {
        return
      }
      let isCollection = [.collection, .dictionary, .set].contains(mirror.displayStyle)
      if isCollection { sizes[path, default: 0] += mirror.children.count }
      for (label, child) in mirror.children {
        add(child, at: isCollection ? "\(path)[]" : "\(path).\(label ?? "")")
      }
    }
  }

  @Test(arguments: ["epoch 8\nloss 0.05\nview-timeout 300ms"] + (isSweeping ? [""] : []))
  func `no collection of a member, a follower or a client grows with the blocks`(settings: String)
    throws
  {
    let scenario = try Scenario(
      parsing:
        "followers 1\ncheckpoint 4\nwindow 8\nblocks 100000\nclients 2\noperations 1\n\(settings)")
    var run = try Run(scenario, isChecked: false, keepsLog: false)
    let sizes = [500, 2_000].map { (blocks: SequenceNumber) in
      while run.cluster.replica(at: 1).executed < blocks {
        run.run(until: run.cluster.now + .seconds(1))
      }
      var census = Census()
      census.add(run.cluster.machines[1].host.engine, at: "member")
      census.add(run.cluster.machines[4].host.engine, at: "follower")
      census.add(run.cluster.clients[0].engine, at: "client")
      return census.sizes
    }
    #expect(run.cluster.replica(at: 4).executed > 1_900)
    #expect(sizes[1].count > 200)
    // Some lists are compacted only after 1,024 removals.
    let growing = sizes[1].filter { $0.value > sizes[0][$0.key, default: 0] + 1_100 }
    #expect(growing == [:])
  }
}
