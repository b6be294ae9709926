import Testing

@testable import Witan

struct HostStatisticsTests {
  @Test func `a flood of addresses displaces only the senders that have been silent longest`() {
    var statistics = HostStatistics()
    let count = UInt64(3 * AdmissionLimits.countedSenders)
    for address in 1...count {
      statistics.recordFrame(of: 1, from: .address(address), at: Micros(address))
      statistics.recordFrame(of: 1, from: .replica(1), at: Micros(address))
    }
    #expect(statistics.senders.count <= AdmissionLimits.countedSenders)
    #expect(statistics[.replica(1)].bytes == count && statistics[.address(1)].bytes == 0)
  }
}
