import Foundation
import Testing
import Witan
import WitanCrypto
import WitanTestSupport

/// The example node in Host.md.
struct EmbeddingTests {
  @Test("The code in Host.md equals the code that is tested here")
  func pages() throws {
    let folder = URL(filePath: #filePath).deletingLastPathComponent()
    let root = URL(inRepository: "")
    func text(_ file: URL) throws -> String { try String(contentsOf: file, encoding: .utf8) }
    func shown(_ page: String) throws -> [String] {
      try text(root.appending(path: page)).components(separatedBy: "```swift\n").dropFirst()
        .map { $0.components(separatedBy: "```")[0] }
    }
    let source = try text(folder.appending(path: "Node.swift"))
    let compiled = Array(source.components(separatedBy: "// page\n").dropFirst().dropLast())
    #expect(try shown("Sources/Documentation/Reference/Host.md") == compiled)
  }

  @Test(
    "A node that crashes at any write recovers, and executes each request once",
    arguments: [true, false])
  func crashAtAnyWrite(keepsHalves: Bool) throws {
    var writes = 0
    while true {
      var network = try NodeNetwork(1)
      network.machines[0].keepsHalves = keepsHalves
      network.machines[0].writesLeft = writes
      for number: UInt8 in 1...5 {
        let answers = try network.write(number)
        #expect(answers == [Array(1...number)], "crashed after \(writes) writes")
      }
      if network.crashes == 0 { break }
      writes += 1
    }
    #expect(writes > 10)
  }

  @Test("Four nodes stay consistent while they crash repeatedly in turn")
  func crashesInTurn() throws {
    var network = try NodeNetwork(4)
    for number: UInt8 in 1...24 {
      network.machines[Int(number % 4)].writesLeft = Int(number / 2)
      let answers = try network.write(number)
      #expect(answers == Array(repeating: Array(1...number), count: 4))
    }
    #expect(network.crashes > 12)
  }

  @Test("A node that has lost its pages fetches them from the others")
  func lostPages() throws {
    var network = try NodeNetwork(4)
    for number: UInt8 in 1...4 { _ = try network.write(number) }
    network.machines[3].stored = MemoryPages()
    network.machines[3].writesLeft = 0
    #expect(try network.write(5) == Array(repeating: [1, 2, 3, 4, 5], count: 4))
    #expect(network.crashes == 1)
  }

  @Test("A host refuses to start with a first state that differs from its genesis")
  func otherState() throws {
    let signer = SimulatedAuthority(seed: 1).signer(0)
    #expect(throws: Witan.Host.StartError.otherState) {
      try Witan.Host(
        genesis: Guestbook.genesis([signer.publicKey]), identity: 0, signer: signer,
        at: Moment(0, timeOfDay: 0), application: Deployment(Guestbook(), state: StateMap())
      )
    }
  }

  @Test("Nodes with different uptimes agree without a view change")
  func clocks() throws {
    var network = try NodeNetwork(4)
    let answers = try network.write(1)
    #expect(answers == Array(repeating: [1], count: 4))
    #expect(network.nodes.allSatisfy { $0.host.replica.view == 0 })
  }
}
