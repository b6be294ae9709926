import Testing
import WitanProofs
import WitanTesting

// The code of MockNetwork.md.

@Test func `a proof block is decided once the partition heals`() throws {
  let network = try MockNetwork(
    ClaimLog(), replicas: 4, byzantine: 1, latency: .milliseconds(20), loss: 0.1)
  let x = Term.int("x")
  let claim = try Claim("a successor is greater") { Prove(x + 1 > x) }
  network.partition([0, 1], [2, 3])
  let call = try network.send(ProofBlock(claims: [claim]))
  network.run(for: .seconds(5))
  #expect(network.blocks.isEmpty)  // neither side has a quorum
  network.heal()
  try network.result(of: call)  // the replicas have asked Z3, and agreed
}

@Test func `a proof block prints its claims`() throws {
  let block = try ProofBlock(claims: [Claim("nothing", script: Array("(assert false)".utf8))])
  #expect("\(block)" == "block 1 ['nothing': (assert false)]")
}

@Test func `a false claim comes back with a counterexample`() throws {
  let network = try MockNetwork(ClaimLog(), byzantine: 1)
  let x = Term.int("x")
  let claim = try Claim("no number is seven") { Prove(x < 7 || x > 7) }
  let reason = "'no number is seven' is refuted: its assertions can all hold: x = 7"
  #expect(throws: ClientError.refuted(reason: reason)) {
    try network.submit(ProofBlock(claims: [claim]))
  }
}

@Test func `a replica that was down catches up`() throws {
  let ada = TestClient("ada")
  let network = try MockNetwork(Guestbook(), clients: [ada])
  network.crash(0)
  try network.submit("Hello", by: ada)
  let line = try network.read(Guestbook.lines[ada.key])
  #expect(line != nil && network[0].blocks.isEmpty)

  try network.restart(0)
  #expect(network.run(for: .seconds(60)) { network[0].blocks == network.blocks })
  #expect(try network[0].state[Guestbook.lines[ada.key]] == line)
}

@Test(.cases(20)) func `any network within the fault bound decides a true claim`() {
  property { draw in
    let replicas = try draw("replicas", .integers(in: 4...10))
    let network = try MockNetwork(
      ClaimLog(), replicas: replicas, byzantine: draw.integer(in: 0...(replicas - 1) / 3),
      latency: .milliseconds(draw.integer(in: 1...200)),
      loss: Double(draw.integer(in: 0...20)) / 100, seed: draw.next())
    let (x, step) = (Term.int("x"), draw.integer(in: 1...1_000))
    let claim = try Claim("a sum is greater") { Prove(x + step > x) }
    let border = try draw("border", .integers(in: 1...replicas - 1))
    network.partition(Array(0..<border), Array(border..<replicas))
    let call = try network.send(ProofBlock(claims: [claim]))
    network.run(for: .seconds(draw.integer(in: 0...60)))
    network.heal()
    try network.result(of: call)
    #expect(network.blocks.contains { ProofBlock($0, of: ClaimLog()).claims.contains(claim) })
  }
}
