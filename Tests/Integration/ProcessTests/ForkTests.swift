import Harness
import Testing
import Witan

@testable import WitanCommand
@testable import WitanNode
@testable import WitanProgram
@testable import WitanSystem

/// r0 and r1 are Byzantine. They decide one block with r2, and another one with r3.
final class ForkTests {
  private let cluster: ProcessCluster
  private var folder: ClusterFolder { cluster.folder }
  private let signers: [Signer]
  private var chain: Digest { folder.genesis.digest }

  init() throws {
    cluster = try ProcessCluster(stopped: 4)
    let path = cluster.folder.path
    signers = try (0..<4).map { Signer(try KeyFile.read(from: "\(path)/r\($0)/key")) }
  }

  /// Returns the path of a certified block.
  private func decide(with correct: Int, in view: View) throws -> String {
    let request = Request(
      number: 1, expiry: 9, operations: [[1]], signer: signers[correct], chain: chain)
    let block = Block(
      height: 1, previous: chain, proposer: 0, timestamp: folder.genesis.timestamp, epoch: 0,
      requests: [request])
    let commit = Statement(.commit, epoch: 0, view: view, sequence: 1, digest: block.digest)
    var seats = SeatSet(capacity: 4)
    let signatures = [0, 1, correct].map { member in
      seats.insert(Seat(member))
      return commit.signed(by: ReplicaID(UInt32(member)), with: signers[member], chain: chain)
        .signature
    }
    let certificate = CommitCertificate(
      epoch: 0, view: view, sequence: 1, digest: block.digest,
      commits: SignatureSet(seats: seats, signatures: signatures))
    let decision = Decision(certificate: certificate, block: block)
    try HistoryFolder(
      "\(folder.path)/r\(correct)/history", of: folder.genesis, as: ReplicaID(UInt32(correct))
    ) { _, _ in }
    .append([.block(decision)])
    let certified = CertifiedBlock(decision)
    try TextFile.write(certified.encoded, to: "\(folder.path)/\(correct).block")
    return "\(folder.path)/\(correct).block"
  }

  /// Returns the output for the certified blocks, and for the two nodes' histories.
  private func audits(_ blocks: [String], _ options: [String] = []) -> [String] {
    let histories = [2, 3].map { "\(folder.path)/r\($0)/history" }.joined(separator: ",")
    return [["client", "audit"] + blocks, ["history", "verify", "--folders", histories]].map {
      audit($0 + options)
    }
  }

  private func audit(_ arguments: [String]) -> String {
    let output = MemorySink()
    let code = Program.witan.run(
      arguments + ["--genesis", "\(folder.path)/genesis"],
      in: Environment(output: output, errors: output))
    #expect(code == .safety, "\(output.text)")
    return output.text
  }

  @Test("Blocks of one view name f + 1 guilty members")
  func oneView() throws {
    let blocks = try [decide(with: 2, in: 0), decide(with: 3, in: 0)]
    #expect(audits(blocks).allSatisfy { $0.contains("Guilty: r0, r1\n") })
  }

  @Test("Blocks of two views name them together with the archive of a correct node")
  func twoViews() throws {
    let blocks = try [decide(with: 2, in: 0), decide(with: 3, in: 1)]
    #expect(audits(blocks).allSatisfy { $0.contains("give --archives") })
    let changes = [0, 1, 3].map { member in
      ViewChange(
        .viewChange, ViewChangeBody(stable: nil, locks: []), epoch: 0, view: 1,
        by: ReplicaID(UInt32(member)), with: signers[member], chain: chain)
    }
    let data = DataFolder("\(folder.path)/r3/data")
    try data.archive(changes.map { Journal.Record.viewChange($0).encoded }, until: 0)
    #expect(
      audits(blocks, ["--archives", data.path]).allSatisfy { $0.contains("Guilty: r0, r1\n") })
  }
}
