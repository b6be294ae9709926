import Glibc
import Witan

/// The end of a journal, as this machine remembers it until it is switched off.
///
/// It reveals that an older copy of the journal has taken its place: the copy lacks this end. The
/// replica would forget its latest votes.
package struct JournalMemory: Sendable {
  private let path: String

  /// Files in `/dev/shm` are in main memory. The folder must exist.
  package init(of folder: String) {
    let real = realpath(folder, nil)
    defer { free(real) }
    let name = real.map { String(cString: $0) } ?? folder
    path = "/dev/shm/witan-\(SHA256.hash(Array(name.utf8)).hex.prefix(32))"
  }

  /// Stores the ends that the journal may have now.
  func remember(_ ends: [Digest]) {
    let file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600)
    guard file >= 0 else { return }
    defer { close(file) }
    // A single call, which a killed process has either made or not.
    let bytes = ends.flatMap(\.bytes) + [UInt8](repeating: 0, count: (2 - ends.count) * 32)
    _ = write(file, bytes, bytes.count)
  }

  /// Simulates a power failure.
  package func forget() { unlink(path) }

  /// Whether one of these ends is remembered, or none at all.
  func isPart(of ends: Set<Digest>) -> Bool {
    guard let file = try? File(path, O_RDONLY), let bytes = try? file.contents(), bytes.count == 64
    else { return true }
    return [bytes[..<32], bytes[32...]].contains {
      ends.contains(Digest(bytes: Array($0)) ?? .zero)
    }
  }
}
