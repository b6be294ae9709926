import Foundation
import Testing
import WitanEvents

@testable import WitanCommand
@testable import WitanRollupEvents
@testable import WitanText

/// Events of a rollup run, recorded once for the suite.
struct DutyCommandTests {
  private static let file: String = {
    let path = FileManager.default.temporaryDirectory.appending(path: "\(UUID()).sqlite").path
    let session = Session(
      line: "rollup --validators 30 --committee 12 --epochs 6 --offline-sequencers 2 "
        + "--equivocating 2 --proving off --events \(path)")
    return session.code == .success ? path : ""
  }()

  private func records(_ line: String) throws -> [JSON] {
    let session = Session(line: "\(line) --json")
    #expect(session.code == .success, "\(session.errors)")
    return try session.output.split(separator: "\n").map { try JSON(parsing: $0) }
  }

  @Test func `inactive validators are listed with addresses that witan slash takes`() throws {
    let answer = try #require(try records("events inactivity \(Self.file)").first)
    let addresses = try #require(answer["validators"]?.array).compactMap { $0["address"]?.string }
    #expect(addresses.count > 2)
    #expect(answer["synchedTo"]?["l2BlockHash"]?.string?.count == 66)
    let session = Session(line: "slash --dry-run \(addresses.joined(separator: " "))")
    #expect(session.code == .success)
    let page = Session(line: "events inactivity \(Self.file)")
    #expect(page.output.contains("last active"))
    #expect(page.output.split(separator: "\n").count == addresses.count + 4)
  }

  @Test func `--epoch and --validator show details`() throws {
    let epoch = try #require(try records("events inactivity \(Self.file) --epoch 2").first)
    #expect(epoch["members"]?.array?.count == 12)
    #expect(Session(line: "events inactivity \(Self.file) --epoch 2").code == .success)
    let member = try #require(epoch["members"]?.array?.first?["validator"]?.unsigned)
    let accounts = try records("events inactivity \(Self.file) --validator \(member)")
    #expect(!accounts.isEmpty && accounts.allSatisfy { $0["witnesses"]?.unsigned ?? 0 > 0 })
    let late = Session(line: "events inactivity \(Self.file) --epoch 99")
    #expect(late.code == .usage && late.errors.contains("give one up to 5"))
  }

  @Test(arguments: [
    ("inactivity FILE --epoch 2 --validator 1", "--epoch doesn't go with --validator"),
    ("inactivity FILE --node 3 --validator 1", "--node doesn't go with --validator"),
    ("inactivity FILE --epochs 9 --epoch 2", "--epochs doesn't go with --epoch"),
    ("inactivity FILE --node 99999", "--node 99999 never received a block"),
    ("slashing FILE --node 99999", "--node 99999 never received a block"),
    ("slashing --model streek", "did you mean streak?"),
    ("slashing --model streak:0", "give one from 1"),
    ("slashing --model equivocation:2", "takes none"), ("slashing", "FILE is missing"),
  ])
  func `invalid options are refused`(_ line: String, _ complaint: String) {
    let session = Session(line: "events \(line.replacing("FILE", with: Self.file))")
    #expect(session.code == .usage && session.errors.contains(complaint), "\(session.errors)")
  }

  @Test func `slashing lists and compares models`() throws {
    let outcomes = try records(
      "events slashing \(Self.file) --model streak:4,payload-largest:8,equivocation")
    #expect(
      outcomes.compactMap { $0["model"]?.string } == [
        "streak:4", "payload-largest:8", "equivocation",
      ])
    #expect(outcomes[2]["truePositives"]?.unsigned ?? 0 > 0 && outcomes[2]["falsePositives"] == 0)
    #expect(outcomes[1]["rounds"]?.array?.isEmpty == false)
    #expect(Session(line: "events slashing \(Self.file)").output.contains("correctly"))
    #expect(try records("events slashing --model list").count == NamedModel.all.count)
  }
}
