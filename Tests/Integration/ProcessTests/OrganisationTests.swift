import Foundation
import Harness
import Testing
import WitanProgram
import WitanText

extension Processes {
  /// `.ci/nightly runbook` has the whole procedures, with separate users and networks.
  @Suite("Parties that check for themselves", .patienceWithNodes)
  struct OrganisationTests {
    @Test("A follower gets the state from another follower, and becomes a member")
    func followers() async throws {
      let cluster = try ProcessCluster(1) { ($0.checkpointInterval, $0.window) = (4, 8) }
      try await cluster.expectService()
      let followers = [try cluster.addFollower(1, of: [0]), try cluster.addFollower(2, of: [1])]
      defer { for follower in followers { follower.stop() } }
      while (try? cluster.run("node inspect r2/data"))?.first?["checkpoint"]?.unsigned ?? 0 <= 20 {
        try await Task.sleep(for: .milliseconds(100))
      }
      try cluster.run("node inspect r0/data r2/data")
      try cluster.run("network --cluster . add 2 r2/key")
      let shown = try cluster.run("network --cluster . show --wait --timeout 10m").first
      #expect(shown?["members"]?.array?.count == 2 && shown?["followers"]?.array?.count == 1)
      // A quorum now needs both members.
      try await cluster.expectService(2)
    }

    @Test("An approval is signed offline only after a yes")
    func offline() throws {
      let cluster = try ProcessCluster(1)
      func sign(answering answer: String) throws {
        let command = "network sign change --genesis genesis --key admin.key --out approval"
        try cluster.run(
          "/bin/sh",
          [
            "-c",
            "cd '\(cluster.folder.path)' && echo \(answer) | '\(ProcessCluster.witan)' \(command)",
          ])
      }
      try cluster.run("network --cluster . restrict on --prepare change")
      #expect(
        try cluster.run("network sign change --genesis genesis").first?["change"]?.string
          == "serve only permitted clients")
      #expect(throws: WitanError.self) { try sign(answering: "no") }
      try cluster.run("network --cluster . submit change", exitingWith: 2)
      try sign(answering: "yes")
      for _ in 0..<2 {
        #expect(
          try cluster.run("network --cluster . submit approval").first?["adopted"] == .bool(true))
      }
    }

    @Test(
      "A folder from someone else can neither harm nor hang its reader",
      arguments: [
        "ln -sf ../admin.key theirs/lock", "mkdir -p theirs/state; mkfifo theirs/state/9",
        "mkdir -p theirs/state; ln -s /dev/zero theirs/state/9; ln admin.key theirs/state/8",
        "rm theirs/journal; mkfifo theirs/journal",
      ])
    func hostileFolder(trick: String) throws {
      let cluster = try ProcessCluster(1)
      try cluster.run("client --cluster . submit a b")
      cluster.stop(0)
      try cluster.run(
        "/bin/sh", ["-c", "cd '\(cluster.folder.path)' && cp -r r0/data theirs && \(trick)"])
      let file = URL(filePath: "\(cluster.folder.path)/admin.key")
      let key = try Data(contentsOf: file)
      try cluster.launch("node recover --genesis genesis r0/data theirs").wait()
      try cluster.launch("node inspect r0/data theirs").wait()
      #expect(try Data(contentsOf: file) == key)
    }

    @Test("A node enters the successor that follows from its folder, and no other")
    func successors() async throws {
      let cluster = try ProcessCluster(1)
      try cluster.run("client --cluster . submit a b")
      cluster.stop(0)
      let digests = try ["one": "", "two": "", "forged": "--set window=256"].map { name, options in
        try cluster.run(
          "node recover --genesis genesis r0/data --out \(name) --data \(name).data \(options)"
        ).first?["network"]?.string
      }
      #expect(Set(digests).count == 2)

      try cluster.start(0, ["--genesis", "\(cluster.folder.path)/forged"])
      cluster.processes[0]?.wait()
      #expect(try cluster.log(of: 0).contains("window is 256, not "))
      try cluster.start(0, ["--genesis", "\(cluster.folder.path)/one"])
      try cluster.run("client --genesis one --peers 0=\(cluster.address(of: 0)) read a")
    }
  }
}
