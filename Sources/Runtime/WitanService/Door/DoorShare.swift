import Synchronization
import Witan
import WitanNode

/// Each key gets an equal part of these limits, except for `answerBytes`. A flood with one token
/// thus leaves room for the others.
enum DoorLimits {
  /// The further connections that a service with a door accepts.
  static let connections = 1_024
  /// The room for the bodies of all calls that are being read or answered.
  static let bodyBytes = 8 << 20
  /// The calls that may wait at a time. The server doesn't notice if a caller leaves, so each of
  /// them holds a connection until it ends.
  static let calls = 2_048
  /// A call takes at least this much room, so that `bodyBytes` also limits the number of calls.
  static let leastCallBytes = bodyBytes / calls
  /// The threads for the node's own methods and paths, which may block.
  static let threads = 256
  /// The size of responses after which the rest of a batch is refused.
  static let answerBytes = 128 << 10
  /// The time for which a read waits for the block that it names.
  static let blockWait = Micros.seconds(10)
  /// The memory for the outcomes of tickets.
  static let ticketBytes = 64 << 20
}

/// The room and the threads of one key of the door. Its callers can use up only these.
final class DoorShare: Sendable {
  private let largeCalls = SerialThread()
  let threads: ThreadCache
  private let freeBytes: Mutex<Int>

  init(oneOf keys: Int) {
    threads = ThreadCache(limit: DoorLimits.threads / keys)
    freeBytes = Mutex(DoorLimits.bodyBytes / keys)
  }

  /// Decoding a large body would hold up other keys and the embedding server if it ran in the
  /// cooperative pool. For a small one, changing threads costs more than the work.
  func executor(forBytes count: Int) -> (any TaskExecutor)? {
    count > DoorLimits.leastCallBytes ? largeCalls : nil
  }

  /// Takes room for a body, which must be given back with `release(bytes:)`.
  func reserve(bytes: Int) -> Bool {
    freeBytes.withLock { free in
      guard bytes <= free else { return false }
      free -= bytes
      return true
    }
  }

  func release(bytes: Int) { freeBytes.withLock { $0 += bytes } }
}
