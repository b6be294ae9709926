import CWitanSystem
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

  let id: Int32
  private let socket: Int32
  /// The number of claims that it has checked.
  private(set) var count = 0

  /// Nil if the system refuses to start a process.
  init?(_ launch: Launch) {
    var ends: [Int32] = [-1, -1]
    guard witan_socketpair(&ends) == 0 else { return nil }
    defer { witan_close(ends[1]) }
    let id = witan_spawn(
      launch.executable, ([launch.executable] + launch.arguments).joined(separator: "\0"),
      1 + launch.arguments.count,
      launch.environment.joined(separator: "\0"), launch.environment.count, ends[1], "/dev/null",
      nil)
    guard id > 0 else {
      witan_close(ends[0])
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
    witan_close(socket)
    witan_kill(id, WITAN_SIGKILL)
    witan_reap(id, true)
  }

  enum Outcome {
    case measuredRuling(MeasuredRuling)
    /// The worker can't be used any more.
    case lost(Ruling.Rejection)
  }

  mutating func ask(_ question: WorkerQuestion) -> Outcome {
    // A busy machine says nothing about a claim, so only processor time counts. The worker limits
    // that itself; this is for one that hangs, or never gets as far.
    var used = SystemClock.processorTime(of: id)
    let limit = used + question.claim.timeLimit + .seconds(10)
    do throws(WorkerFrame.WorkerError) {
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
      // A worker that gets no processor time is frozen or swapped out, which isn't the claim's fault.
      return .lost(used < limit ? .unavailable("the solver has stalled") : .timedOut)
    } catch {
      return .lost(causeOfDeath)
    }
  }

  /// Sends a command without a response. A dead worker is detected with the next claim.
  func send(_ command: WorkerCommand) { try? WorkerFrame.send(command, to: socket) }

  /// Only used after the worker has closed its socket, so waiting is short.
  private var causeOfDeath: Ruling.Rejection {
    let signal = witan_fatal_signal(id)
    return [WITAN_SIGXCPU, WITAN_SIGPROF].contains(signal) ? .timedOut : .crashed(signal: signal)
  }
}
