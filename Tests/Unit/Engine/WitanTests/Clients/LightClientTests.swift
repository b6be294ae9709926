import Testing
import Witan
import WitanCrypto

struct LightClientTests {
  let network: Network
  var client: LightClient

  init() throws {
    network = try Network(4)
    client = LightClient(genesis: network.genesis, timeOfDay: 0, scheme: network.scheme)
  }

  @Test("A client that knows only the genesis verifies a block and its ancestors")
  func decided() throws {
    let first = network.header(after: nil)
    let second = network.header(after: first)
    let third = network.header(after: second)
    try client.verify(network.committed(third, view: 5, by: [0, 2, 3]), of: third)
    try client.verify([first, second], endingIn: third)
    try client.verify([], endingIn: third)
    #expect(throws: LightClient.VerificationError.brokenChain(below: 3)) {
      try client.verify([first], endingIn: third)
    }
    #expect(throws: LightClient.VerificationError.brokenChain(below: 2)) {
      try client.verify([network.header(after: nil, salt: 1), second], endingIn: third)
    }
  }

  @Test("Weak, foreign and forged certificates are refused")
  func undecided() throws {
    let header = network.header(after: nil)
    let other = network.header(after: nil, salt: 1)
    #expect(throws: LightClient.VerificationError.certificate(.noQuorum(2, needed: 3))) {
      try client.verify(network.committed(header, view: 0, by: [0, 1]), of: header)
    }
    #expect(throws: LightClient.VerificationError.otherBlock(certified: 1, shown: 1)) {
      try client.verify(network.committed(other), of: header)
    }
    let good = network.committed(header)
    let elsewhere = CommitCertificate(
      epoch: 0, view: 1, sequence: 1, digest: header.digest, commits: good.commits)
    #expect(throws: LightClient.VerificationError.certificate(.badSignature(0))) {
      try client.verify(elsewhere, of: header)
    }
    let later = CommitCertificate(
      epoch: 3, view: 0, sequence: 1, digest: header.digest, commits: good.commits)
    #expect(throws: LightClient.VerificationError.ahead(of: 0, 3)) {
      try client.verify(later, of: header)
    }
  }

  @Test("A client follows epochs, each signed by the one before")
  func succession() throws {
    var client = client
    let lineage = try (1...20).map {
      try network.renewal(in: Epoch($0), at: SequenceNumber($0 * 64))
    }
    #expect(throws: LightClient.VerificationError.gap(from: 0, to: 1)) {
      try client.follow(Array(lineage.dropFirst()))
    }
    try client.follow(Array(lineage.prefix(3)))
    #expect(client.epoch == 3)
    try client.follow(lineage)
    #expect(client.epoch == 20)
    #expect(client.latest?.sequence == 1_280)
    let header = network.header(after: nil)
    #expect(throws: LightClient.VerificationError.forgotten(0)) {
      try client.verify(network.committed(header), of: header)
    }
  }

  @Test("A forged epoch change is refused with all that follow")
  func badStep() throws {
    var client = client
    let first = try network.renewal(in: 1, at: 64)
    let second = try network.renewal(in: 2, at: 128)
    let usurped = EpochChange(
      certificate: CheckpointCertificate(
        summary: second.certificate.summary, epoch: 1, signatures: first.certificate.signatures),
      members: second.members)
    #expect(throws: LightClient.VerificationError.certificate(.badSignature(0))) {
      try client.follow([first, usurped])
    }
    #expect(client.epoch == 0)
  }

  @Test("Two certified states after one sequence are reported with their certificates")
  func split() throws {
    var client = client
    let first = network.certificate(network.summary(at: 64))
    let second = network.certificate(network.summary(at: 64, root: SHA256.hash([1])))
    try client.verify(first)
    try client.verify(first)
    #expect(throws: LightClient.VerificationError.split(first, second)) {
      try client.verify(second)
    }
    try client.verify(network.certificate(network.summary(at: 32)))
    #expect(client.latest == first, "an older state isn't the latest")
  }

  @Test("A certified answer must match the question, be recent and be proved")
  func answers() throws {
    let row = try CertifiedRow()
    var client = client
    let query = Query(
      number: 3, mode: .certified(since: 64), content: row.question, signer: network.client(),
      chain: network.chain)
    let certificate = network.certificate(network.summary(at: 64, root: row.root))
    func answer(
      _ outcome: Outcome = .result(row.answer), certification: AnswerBody.Certification? = nil,
      at sequence: SequenceNumber = 64
    ) -> Answer {
      network.answer(to: query, outcome, at: sequence, by: 2, certification: certification)
    }
    let proved = AnswerBody.Certification(certificate: certificate, proof: row.proof)
    #expect(try client.verify(answer(certification: proved), to: query) == row.answer)
    #expect(throws: LightClient.VerificationError.unproved(.noProof)) {
      try client.verify(answer(), to: query)
    }
    let empty = AnswerBody.Certification(certificate: certificate, proof: [])
    #expect(throws: LightClient.VerificationError.unproved(.noProof)) {
      try client.verify(answer(certification: empty), to: query)
    }
    #expect(throws: LightClient.VerificationError.answer(.contradictory("proof of a refusal"))) {
      try client.verify(
        answer(.refused(.unprovable), certification: proved), to: query)
    }
    #expect(throws: LightClient.VerificationError.unproved(.otherAnswer)) {
      try client.verify(answer(.result([8]), certification: proved), to: query)
    }
    #expect(throws: LightClient.VerificationError.refused(.busy)) {
      try client.verify(answer(.refused(.busy)), to: query)
    }
    #expect(throws: LightClient.VerificationError.self) {
      try client.verify(answer(certification: proved, at: 65), to: query)
    }
    let old = AnswerBody.Certification(
      certificate: network.certificate(network.summary(at: 32, root: row.root)), proof: row.proof)
    #expect(throws: LightClient.VerificationError.tooOld(certified: 32, asked: 64)) {
      try client.verify(answer(certification: old, at: 32), to: query)
    }
    let another = Query(
      number: 4, mode: .fast, content: row.question, signer: network.client(), chain: network.chain)
    #expect(throws: LightClient.VerificationError.otherQuestion) {
      try client.verify(answer(certification: proved), to: another)
    }
  }
}
