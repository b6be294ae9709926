import CProofWorker
import Glibc
import Witan
import WitanNode
import WitanProofs

/// A worker process, seen from the pool. It is killed and reaped when this value is destroyed.
struct WorkerProcess: ~Copyable {
  struct Launch: Sendable {
    let executable: String
    let arguments: [String]
    let environment: [String]
  }

  let id: pid_t
  private let socket: Int32
  /// The number of claims that it has judged.
  private(set) var count = 0

  /// Nil if the system refuses to start a process.
  init?(_ launch: Launch) {
    var ends: [Int32] = [-1, -1]
    // Other child processes must not inherit either end.
    let kind = Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
    guard socketpair(AF_UNIX, kind, 0, &ends) == 0 else { return nil }
    defer { close(ends[1]) }
    var actions = posix_spawn_file_actions_t()
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    posix_spawn_file_actions_adddup2(&actions, ends[1], STDIN_FILENO)
    // Its own process group, so that only this process handles terminal interrupts.
    var attributes = posix_spawnattr_t()
    posix_spawnattr_init(&attributes)
    defer { posix_spawnattr_destroy(&attributes) }
    // Default signal handling: a worker would inherit an ignored SIGXCPU, and its processor time
    // would never run out.
    var (all, none) = (sigset_t(), sigset_t())
    sigfillset(&all)
    sigemptyset(&none)
    posix_spawnattr_setsigdefault(&attributes, &all)
    posix_spawnattr_setsigmask(&attributes, &none)
    let flags = POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK
    posix_spawnattr_setflags(&attributes, Int16(flags))
    var words: [UnsafeMutablePointer<CChar>?] = ([launch.executable] + launch.arguments).map {
      strdup($0)
    }
    words.append(nil)
    defer { for word in words { free(word) } }
    var environment: [UnsafeMutablePointer<CChar>?] = launch.environment.map { strdup($0) } + [nil]
    defer { for variable in environment { free(variable) } }
    var id: pid_t = 0
    guard posix_spawn(&id, launch.executable, &actions, &attributes, &words, &environment) == 0
    else {
      close(ends[0])
      return nil
    }
    // A node's own work comes first, also while its worker loads the solver.
    if launch.environment.contains(where: { $0.hasPrefix(ProofWorker.solverVariable) }) {
      witan_lower_priority(id)
    }
    self.id = id
    socket = ends[0]
  }

  deinit {
    close(socket)
    kill(id, SIGKILL)
    var status: Int32 = 0
    while waitpid(id, &status, 0) < 0, errno == EINTR {}
  }

  enum Outcome {
    case measuredRuling(MeasuredRuling)
    /// The worker can't be used any more.
    case lost(Ruling.Rejection)
  }

  mutating func ask(_ question: WorkerQuestion) -> Outcome {
    let seconds = ProofWorker.Limit.processorSeconds(for: question.claim, isOffer: question.isOffer)
    // A busy machine says nothing about a claim, so only processor time counts. The worker limits that
    // itself; this is for one that hangs, or never gets as far.
    var used = SystemClock.processorTime(of: id)
    let limit = used + .seconds(10 + UInt64(seconds))
    do throws(WorkerFrame.Failure) {
      try WorkerFrame.send(WorkerCommand.answer(question), to: socket)
      let bytes = try WorkerFrame.receive(from: socket) { [id] in
        let before = exchange(&used, with: SystemClock.processorTime(of: id))
        return before < used && used < limit
      }
      count += 1
      if let measuredRuling = try? MeasuredRuling(decoding: bytes) {
        return .measuredRuling(measuredRuling)
      }
      return .lost(.crashed(signal: 0))
    } catch .timedOut {
      return .lost(.timedOut)
    } catch {
      return .lost(causeOfDeath)
    }
  }

  /// Sends a command without a response. A dead worker is detected with the next claim.
  func send(_ command: WorkerCommand) { try? WorkerFrame.send(command, to: socket) }

  /// Only used after the worker has closed its socket, so waiting is short.
  private var causeOfDeath: Ruling.Rejection {
    var info = siginfo_t()
    // WNOWAIT leaves the process to be reaped by `deinit`.
    guard waitid(P_PID, id_t(id), &info, WEXITED | WNOWAIT) == 0 else { return .crashed(signal: 0) }
    let status = info._sifields._sigchld.si_status
    guard info.si_code != CLD_EXITED else { return .crashed(signal: 0) }
    return status == SIGXCPU ? .timedOut : .crashed(signal: status)
  }
}
