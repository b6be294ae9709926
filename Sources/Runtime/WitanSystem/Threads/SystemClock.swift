import CWitanSystem
import Witan

/// The clocks of this machine.
public enum SystemClock {
  /// Never goes back.
  package static var uptime: Micros { Micros(witan_uptime() / 1_000) }
  public static var timeOfDay: Timestamp { Timestamp(witan_time_of_day() / 1_000) }
  /// The processor time of the calling thread.
  package static var threadTime: Micros { Micros(witan_thread_time() / 1_000) }
  package static var now: Moment { Moment(uptime, timeOfDay: timeOfDay) }

  /// The processor time of another process; zero if it has ended.
  package static func processorTime(of process: Int32) -> Micros {
    Micros(witan_process_time(process) / 1_000)
  }

  package static func sleep(for duration: Micros) { witan_usleep(duration.rawValue) }
}
