import Glibc
import WitanText

/// A child process that runs `witan`.
final class ChildProcess {
  let id: pid_t
  private var status: Int32?

  /// Runs this program unless another `executable` is given. Everything that it prints is appended to
  /// `log`, unless there is another file for its standard `output`.
  init(
    _ arguments: [String], executable: String = "/proc/self/exe", log: String, output: String? = nil
  ) throws {
    var actions = posix_spawn_file_actions_t()
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0)
    let appending = O_WRONLY | O_CREAT | O_APPEND
    posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, log, appending, 0o644)
    posix_spawn_file_actions_adddup2(&actions, STDOUT_FILENO, STDERR_FILENO)
    if let output {
      posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, output, appending, 0o644)
    }
    var attributes = posix_spawnattr_t()
    posix_spawnattr_init(&attributes)
    defer { posix_spawnattr_destroy(&attributes) }
    // Its own process group: Ctrl-C reaches only this process, which then stops the others.
    var none = sigset_t()
    sigemptyset(&none)
    posix_spawnattr_setsigmask(&attributes, &none)
    posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK))
    let name = executable == "/proc/self/exe" ? "witan" : executable
    var words: [UnsafeMutablePointer<CChar>?] = ([name] + arguments).map { strdup($0) }
    words.append(nil)
    defer { for word in words { free(word) } }
    var id: pid_t = 0
    let code = posix_spawn(&id, executable, &actions, &attributes, &words, environ)
    guard code == 0 else {
      throw Diagnostic.environment(
        "can't start a process: \(String(cString: strerror(code)))", remedy: "end other programs")
    }
    self.id = id
  }

  /// The exit code, or nil while the process runs.
  var exitCode: Int32? {
    if status == nil {
      var ended: Int32 = 0
      if waitpid(id, &ended, WNOHANG) == id { status = ended }
    }
    return status.map { $0 & 0x7F == 0 ? ($0 >> 8) & 0xFF : 128 + ($0 & 0x7F) }
  }

  /// Ends the process at once, as a power failure would.
  func kill() {
    guard exitCode == nil else { return }
    Glibc.kill(id, SIGKILL)
    wait()
  }

  /// Waits for the end of the process.
  func wait() {
    guard exitCode == nil else { return }
    var ended: Int32 = 0
    waitpid(id, &ended, 0)
    status = ended
  }

  /// Lets the process finish, but only for some seconds.
  func stop() {
    guard exitCode == nil else { return }
    Glibc.kill(id, SIGTERM)
    for _ in 0..<500 where exitCode == nil { usleep(10_000) }
    kill()
  }
}
