import Glibc
import Synchronization

/// The keys of `witan client` without --key. They are used again, because each key occupies one of a
/// network's sessions for many blocks.
///
/// The nth key is derived from a key file. A process that uses it locks the nth byte of that file until
/// it ends.
package enum ClientKeys {
  private struct Source {
    let descriptor: Int32
    let seed: [UInt8]
    var next = 0
  }

  /// F_OFD_SETLK, which Glibc's module lacks. Closing another descriptor doesn't end such a lock.
  private static let setLock: Int32 = 37
  private static let sources = Mutex<[String: Source]>([:])

  /// A key that no other client uses now. It is a new one if the file can't be used.
  package static func take(in folder: String?, for network: Digest) -> Ed25519.SecretKey? {
    guard let path = (folder ?? stateFolder()).map({ "\($0)/client.key" }) else { return .random() }
    return sources.withLock { sources in
      guard var source = sources[path] ?? source(at: path) else { return .random() }
      defer { sources[path] = source }
      repeat {
        var range = flock()
        (range.l_type, range.l_start, range.l_len) = (Int16(F_WRLCK), source.next, 1)
        source.next += 1
        guard fcntl(source.descriptor, setLock, &range) == 0 else { continue }
        let name = source.seed + network.bytes + "\(range.l_start)".utf8
        return Ed25519.SecretKey(seed: SHA256.hash(name).bytes)
      } while errno == EAGAIN
      return .random()
    }
  }

  private static func source(at path: String) -> Source? {
    if let new = Ed25519.SecretKey.random() { try? KeyFile.write(new, to: path) }
    guard let key = try? KeyFile.read(from: path) else { return nil }
    let descriptor = open(path, O_WRONLY | O_CLOEXEC)
    return descriptor < 0 ? nil : Source(descriptor: descriptor, seed: key.seed)
  }

  /// Creates ~/.local/state/witan, or the folder that XDG_STATE_HOME says.
  private static func stateFolder() -> String? {
    let state = getenv("XDG_STATE_HOME")
    guard var folder = (state ?? getenv("HOME")).map({ String(cString: $0) }) else { return nil }
    for name in state == nil ? [".local", "state", "witan"] : ["witan"] {
      folder += "/\(name)"
      mkdir(folder, 0o700)
    }
    return folder
  }
}
