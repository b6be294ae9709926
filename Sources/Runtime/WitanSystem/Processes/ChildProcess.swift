import CWitanSystem
import WitanText

/// A child process that runs `witan`.
package final class ChildProcess {
  package let id: Int32
  /// Negative while the process runs.
  private var status: Int32 = -1

  /// Under this name, `witan` ends when its parent does.
  package static let dependent = "witan-run"

  /// Runs this program unless another `executable` is given. Everything that it prints is appended
  /// to `log`, unless there is another file for its standard `output`.
  package init(
    _ arguments: [String], executable: String? = nil, name: String? = nil,
    environment: [String]? = nil, log: String,
    output: String? = nil
  ) throws {
    let words = [name ?? executable ?? CommandLine.arguments[0]] + arguments
    let id = witan_spawn(
      executable ?? String(cString: witan_executable()), words.joined(separator: "\0"), words.count,
      environment?.joined(separator: "\0"), environment?.count ?? 0, -1, log, output)
    guard id > 0 else {
      throw WitanError.environment(
        "can't start a process: \(String(cString: witan_strerror(witan_errno())))",
        remedy: "end other programs")
    }
    self.id = id
  }

  /// The exit code, or nil while the process runs.
  package var exitCode: Int32? {
    if status < 0 { status = witan_reap(id, false) }
    return status < 0 ? nil : status
  }

  /// Ends the process at once, as a power failure would.
  package func kill() {
    guard exitCode == nil else { return }
    witan_kill(id, WITAN_SIGKILL)
    wait()
  }

  /// Waits for the end of the process.
  package func wait() { if status < 0 { status = witan_reap(id, true) } }

  /// Lets the process finish, but only for some seconds.
  package func stop() {
    guard exitCode == nil else { return }
    witan_kill(id, WITAN_SIGTERM)
    for _ in 0..<500 where exitCode == nil { witan_usleep(10_000) }
    kill()
  }
}
