import Testing
import WitanEvents

@testable import Witan
@testable import WitanService

struct RecentSendersTests {
  @Test func `the flood alert names the sender, and ends with the flood`() throws {
    var statistics = HostStatistics()
    var senders = RecentSenders()
    func update(at seconds: UInt64) {
      senders.update(statistics, at: .seconds(seconds))
    }
    update(at: 1)
    statistics[.replica(1)].bytes = 1 << 30
    statistics[.replica(2)].invalidBytes = 5 << 20
    update(at: 6)
    let alert = try #require(senders.flood)
    #expect(alert.contains("r2") && !alert.contains("r1"))
    update(at: 11)
    #expect(senders.flood == nil)
  }

  @Test func `metrics show each member, and the ten heaviest addresses`() throws {
    let member = Member(id: 1, key: PublicKey())
    var statistics = HostStatistics()
    statistics[.replica(1)].clockOffset = .milliseconds(-1_500)
    var senders = RecentSenders()
    senders.update(statistics, at: 0)
    for number in UInt64(1)...20 {
      statistics[.address(10 | number << 24)].cost = 100 * number
    }
    senders.update(statistics, at: .seconds(10))
    var page = MetricsText()
    page.add(statistics.senders, of: try Membership([member]), senders)
    let lines = page.text.split(separator: "\n")
    #expect(lines.contains(#"witan_member_clock_offset_seconds{member="r1"} -1.5"#))
    #expect(lines.contains(#"witan_client_cost_per_second{address="10.0.0.20"} 200"#))
    #expect(lines.count { $0.hasPrefix("witan_client_cost_per_second") } == 10)
  }
}
