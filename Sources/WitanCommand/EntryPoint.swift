import Glibc
import WitanNodeProofs

@main
enum EntryPoint {
  /// The arguments with which `witan` starts itself to judge claims in another process.
  static let workerArguments = ["judge-worker"]

  static func main() {
    let arguments = Array(CommandLine.arguments.dropFirst())
    if arguments == workerArguments { ProofWorker.serve() }
    let environment = Environment.ofProcess()
    let code = Program.witan.run(arguments, in: environment)
    Interrupt.pass(on: environment.errors)
    exit(code.rawValue)
  }
}
