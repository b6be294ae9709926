import Foundation
import Harness
import Testing
import Witan
import WitanCrypto
import WitanTestSupport
import WitanText

@testable import WitanClient
@testable import WitanCommand
@testable import WitanNode
@testable import WitanProgram
@testable import WitanSystem

extension Processes {
  @Suite("Operating a network", .patienceWithNodes)
  struct OperationTests {
    // Red if a stopped node's clients or neighbours wait for it.
    @Test("A suspended node delays the others for a moment, and continues later", .sweep)
    func suspended() async throws {
      let cluster = try ProcessCluster(4)
      try await cluster.expectService()
      // r0 leads.
      cluster.signal(SIGSTOP, to: 0)
      try await cluster.expectService()
      cluster.signal(SIGCONT, to: 0)
      cluster.kill(1)
      // Now each of the others is needed.
      try await cluster.expectService()
      for index in [0, 2, 3] { #expect(try cluster.complaints(of: index).isEmpty) }
    }

    @Test("Members are added, get new keys and leave while clients are served")
    func members() async throws {
      let cluster = try ProcessCluster(4) { ($0.checkpointInterval, $0.window) = (8, 16) }
      let folder = cluster.folder.path
      func changeMembers(_ words: String...) throws {
        _ = try cluster.witan(["network", "--cluster", folder] + words)
      }

      try await cluster.underLoad(clients: 1) {
        try cluster.addMember()
        try changeMembers("show", "--wait", "--timeout", "10m")

        // r1 gets another key: it restarts with it once the epoch has begun.
        _ = try cluster.witan(["keygen", "--out", "\(folder)/r1/key2"])
        try changeMembers("replace", "1", "\(folder)/r1/key2")
        try changeMembers("show", "--wait", "--timeout", "10m")
        cluster.stop(1)
        try cluster.start(1, ["--key", "\(folder)/r1/key2", "--replica", "1"])

        // Each change builds on the one before, also within an epoch.
        try changeMembers("remove", "0")
        try changeMembers("add", "5", "\(folder)/r1/key")
        try changeMembers("remove", "5")
        try changeMembers("show", "--wait", "--timeout", "10m")
        cluster.stop(0)
        // r3 restarts, and needs r4 and r1, whose keys aren't in the genesis.
        for index in [2, 3] { cluster.kill(index) }
        try cluster.start(3)
        try await cluster.expectService()
      }
      // The only address is that of a member whose key the genesis lacks.
      let remote = [
        "client", "--genesis", "\(folder)/genesis", "--peers",
        "1=\(cluster.folder.peers[1].address)",
      ]
      _ = try cluster.witan(remote + ["submit", "a", "b", "--timeout", "10m"])
      let status = try cluster.witan(["client", "--cluster", folder, "status"])
      #expect(status.contains("r4") && !status.contains("r0"))
    }

    @Test("A checkpoint replaces a genesis that is too old, and receipts don't expire")
    func oldGenesis() async throws {
      let cluster = try ProcessCluster(1, age: .days(15)) { $0.epochLength = 64 }
      let (folder, peer) = (cluster.folder.path, cluster.folder.peers[0].address)
      let remote = ["client", "--genesis", "\(folder)/genesis", "--peers", "0=\(peer)"]
      let submit = remote + ["submit", "a", "b"]
      _ = try cluster.witan(["client", "--cluster", folder, "submit", "a", "b"])
      #expect(try cluster.witan(submit, exitingWith: .usage).contains("--trust"))
      _ = try cluster.witan(submit + ["--trust-days", "16", "--receipt", "\(folder)/receipt"])
      _ = try cluster.witan(remote + ["verify", "\(folder)/receipt"])

      let export = remote + ["checkpoint", "\(folder)/r0/data", "\(folder)/trusted"]
      #expect(try cluster.witan(export, exitingWith: .usage).contains("no stable checkpoint"))
      while try await cluster.status(of: 0)?["stable"]?.unsigned ?? 0 == 0 {
        try cluster.load(seconds: 1, clients: 1)
      }
      _ = try cluster.witan(export)
      let read = ["client", "--cluster", folder, "read"]
      #expect(try cluster.witan(read + ["a", "--certified"]) == "b\n")
      _ = try cluster.witan(read + ["absent"], exitingWith: .bad)
      let again = submit + ["--trust-days", "16", "--receipt", "\(folder)/receipt"]
      #expect(try cluster.witan(again, exitingWith: .usage).contains("File exists"))
      cluster.stop(0)
      try cluster.start(0, ["--trust", "\(folder)/trusted"])
      let trusting = ["--trust", "\(folder)/trusted"]
      _ = try cluster.witan(submit + trusting + ["--receipt", "\(folder)/recent"])
      _ = try cluster.witan(remote + trusting + ["verify", "\(folder)/recent"])
      // Its signers are still in office at the checkpoint.
      _ = try cluster.witan(remote + trusting + ["verify", "\(folder)/receipt"])
    }

    @Test("The nodes of a cluster end when its terminal is closed")
    func hangUp() async throws {
      let cluster = try ProcessCluster(1)
      cluster.stop(0)
      let arguments = ["cluster", "--data", cluster.folder.path]
      let command = try ChildProcess(
        ["--default-signal=HUP", ProcessCluster.witan] + arguments,
        executable: "/usr/bin/env", log: "/dev/null")
      defer { command.stop() }
      try await cluster.expectService(1)
      kill(command.id, SIGHUP)
      command.wait()
      #expect(command.exitCode == 0)
      // Its node no longer holds the lock.
      _ = try DataFolder("\(cluster.folder.path)/r0/data").open()
    }

    @Test("A rolling restart loses no request")
    func rollingRestart() async throws {
      let cluster = try ProcessCluster(4)
      try await cluster.underLoad {
        for index in 0..<4 {
          try await cluster.expectService(5)
          cluster.stop(index)
          try cluster.start(index)
        }
      }
    }

    @Test("A node that missed many blocks, and a new one, catch up while the others work", .sweep)
    func catchingUp() async throws {
      let cluster = try ProcessCluster(4) { ($0.checkpointInterval, $0.window) = (8, 16) }
      func executed(by id: ReplicaID) async throws -> UInt64 {
        try await cluster.status(of: id)?["executed"]?.unsigned ?? 0
      }
      cluster.kill(3)
      let missed: UInt64 = ProcessCluster.isLong ? 100_000 : 200
      while try await executed(by: 0) < missed {
        try cluster.load(seconds: ProcessCluster.isLong ? 30 : 2, clients: 2)
      }
      try await cluster.underLoad(clients: 1) {
        for id in [3, 4] as [ReplicaID] {
          let (goal, start) = (try await executed(by: 0), ContinuousClock.now)
          if id == 3 { try cluster.start(3) } else { try cluster.addMember() }
          while try await executed(by: id) <= goal { try await cluster.expectService(5) }
          if ProcessCluster.isLong { print("\(id) passed block \(goal) after \(.now - start)") }
        }
        _ = try cluster.witan(["network", "--cluster", cluster.folder.path, "show", "--wait"])
        // Four of five are needed.
        cluster.kill(0)
        try await cluster.expectService()
      }
    }

    @Test("Steps of a node's clock stop nothing", .sweep)
    func clockSteps() async throws {
      let cluster = try ProcessCluster(4)
      let (library, file) = ("\(cluster.folder.path)/clock.so", "\(cluster.folder.path)/offset")
      try cluster.run(
        "/usr/bin/env",
        [
          "clang", "-shared", "-fPIC", URL(inRepository: "Tests/Integration/Faults/clock.c").path,
          "-o", library,
        ])
      let offset = try File(file, O_RDWR | O_CREAT)
      func step(to seconds: Int64) throws {
        try offset.write(UInt64(bitPattern: seconds).encoded, at: 0)
      }
      try step(to: 3_600)
      cluster.kill(0)
      try cluster.start(0, environment: ["LD_PRELOAD=\(library)", "CLOCK_OFFSET=\(file)"])
      try await cluster.underLoad(clients: 1) {
        for seconds: Int64 in [3_600, -3_600, 400 * 86_400, 0] {
          try step(to: seconds)
          try await cluster.expectService()
        }
        // r0 is needed now.
        cluster.kill(3)
        try await cluster.expectService()
      }
      #expect(try (cluster.log(of: 0) + cluster.log(of: 1)).contains("timestamp is in the future"))
      for index in 0..<4 { #expect(try cluster.complaints(of: index).isEmpty) }
    }

    @Test(
      "A stranger's garbage and half-open connections stop nothing, and take bounded memory",
      .sweep,
      .enabled(if: ProcessCluster.hasPython, "there is no Python"))
    func stranger() async throws {
      let cluster = try ProcessCluster(4)
      // r0 is needed.
      cluster.kill(3)
      try await cluster.expectService()
      let arguments =
        [
          URL(inRepository: "Tests/Integration/Faults/stranger.py").path,
          cluster.folder.genesis.digest.hex,
          "\(cluster.folder.peers[0].address.port)",
        ]
        + (ProcessCluster.isLong ? ["1000000", "10000"] : ["20000", "600"])
      let before = try cluster.usage(of: 0)
      try await cluster.underLoad(clients: 1) {
        for _ in 0..<(ProcessCluster.isLong ? 3 : 1) {
          let stranger = try ChildProcess(
            arguments, executable: "/usr/bin/python3", log: "/dev/stderr")
          var (served, files) = (0, 0)
          while stranger.exitCode == nil {
            try await cluster.expectService(5)
            (served, files) = (served + 5, max(files, try cluster.usage(of: 0).files))
          }
          let memory = try cluster.usage(of: 0).memory
          #expect(stranger.exitCode == 0 && served > 5)
          #expect(memory < before.memory + 200 && files < before.files + 550)
          if ProcessCluster.isLong {
            print(
              "\(served) requests served; at most \(files) files and \(memory) MiB, before \(before)"
            )
          }
        }
      }
    }

    @Test(
      "One Byzantine node of any kind leaves half of the throughput",
      .enabled(if: ProcessCluster.isLong, "it needs an optimised build; run .ci/checks/endurance"))
    func throughput() throws {
      func measure(_ arguments: [String]) throws -> Double {
        let cluster = try ProcessCluster(4)
        cluster.stop(0)
        try cluster.start(0, arguments)
        // Long enough for the turns of all four leaders.
        return try cluster.load(seconds: 40, clients: 32, bundle: 16)
      }
      let normal = try measure([])
      for kind in NodeAdversary.allCases {
        let share = try measure(["--adversary", kind.rawValue]) / normal
        print("\(kind): \(Int(share * 100)) % of \(Int(normal)) operations per second")
        #expect(share >= 0.5, "\(kind)")
      }
    }

    @Test(
      "One Byzantine node of any kind stops nothing",
      arguments: NodeAdversary.allCases.reversed().sweep(every: 6))
    func adversary(kind: NodeAdversary) async throws {
      let cluster = try ProcessCluster(4)
      try await cluster.expectService()
      cluster.stop(0)
      try cluster.start(0, ["--adversary", kind.rawValue])
      try await cluster.expectService(30)
      for index in 1...3 {
        let complaints = try cluster.complaints(of: index).filter { !$0.contains("r0") }
        #expect(complaints.isEmpty)
      }
    }
  }
}
