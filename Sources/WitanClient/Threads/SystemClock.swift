import Glibc
import Witan

/// The clocks of this machine.
public enum SystemClock {
  /// Never goes back.
  package static var uptime: Micros { time(CLOCK_MONOTONIC) }
  public static var timeOfDay: Micros { time(CLOCK_REALTIME) }
  /// The processor time of the calling thread.
  package static var threadTime: Micros { time(CLOCK_THREAD_CPUTIME_ID) }
  package static var now: Moment { Moment(uptime: uptime, timeOfDay: timeOfDay) }

  /// The processor time of another process; zero if it has ended.
  package static func processorTime(of process: pid_t) -> Micros {
    var clock = clockid_t()
    return clock_getcpuclockid(process, &clock) == 0 ? time(clock) : 0
  }

  package static func sleep(for duration: Micros) {
    usleep(useconds_t(clamping: duration.rawValue))
  }

  private static func time(_ clock: clockid_t) -> Micros {
    var time = timespec()
    clock_gettime(clock, &time)
    return Micros(UInt64(max(0, time.tv_sec)) * 1_000_000 + UInt64(time.tv_nsec) / 1_000)
  }
}
