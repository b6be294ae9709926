import Testing

@testable import Witan

struct SaveScheduleTests {
  /// The duration of the last save, the time since, and the step between groups, in milliseconds.
  @Test(
    arguments: [(2, 1_000, 6), (20, 100, 10), (500, 9_000, 50), (500, 0, 0)]
      as [(UInt64, UInt64, UInt64)])
  func groupsSaveInTurnsUnlessTheWorkerIsBusy(saving: UInt64, idle: UInt64, step: UInt64) {
    for index in 0..<8 {
      var (schedule, now) = (SaveSchedule(), Micros.seconds(1))
      // A delay doesn't count as part of a save, and so doesn't grow.
      for round in 0..<3 {
        let delay = schedule.beginJobWithDelay(as: Seat(index), at: now)
        #expect(delay == .milliseconds(round == 0 ? 0 : step * UInt64(index % 4)))
        now = now + delay + .milliseconds(saving)
        schedule.recordJobEnd(at: now)
        now = now + .milliseconds(idle)
      }
    }
  }
}
