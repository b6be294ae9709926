import Testing
import WitanEvents

@testable import Witan
@testable import WitanService

struct RecentSendersTests {
  @Test func `the flood alert names the sender, and ends with the flood`() throws {
    var (honest, flooder) = (WorkAccount(), WorkAccount())
    var senders = RecentSenders()
    func update(at seconds: UInt64) {
      senders.update([.replica(1): honest, .replica(2): flooder], at: .seconds(seconds))
    }
    update(at: 1)
    honest.bytes = 1 << 30
    flooder.wastedBytes = 5 << 20
    update(at: 6)
    let alert = try #require(senders.flood)
    #expect(alert.contains("r2") && !alert.contains("r1"))
    update(at: 11)
    #expect(senders.flood == nil)
  }

  @Test func `metrics show each member, and the ten heaviest machines`() throws {
    let member = Member(id: 1, key: PublicKey())
    var account = WorkAccount()
    account.clockOffset = .milliseconds(-1_500)
    var accounts: [WorkAccount.Owner: WorkAccount] = [.replica(1): account]
    var senders = RecentSenders()
    senders.update(accounts, at: 0)
    for number in UInt64(1)...20 {
      accounts[.machine(10 | number << 24), default: WorkAccount()].work = .milliseconds(
        100 * number)
    }
    senders.update(accounts, at: .seconds(10))
    var page = MetricsText()
    page.add(accounts, of: try Membership([member]), senders)
    let lines = page.text.split(separator: "\n")
    #expect(lines.contains(#"witan_member_clock_offset_seconds{member="r1"} -1.5"#))
    #expect(lines.contains(#"witan_client_work_ratio{machine="10.0.0.20"} 0.2"#))
    #expect(lines.count { $0.hasPrefix("witan_client_work_ratio") } == 10)
  }
}
