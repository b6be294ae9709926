import CWitanSystem

@main
enum EntryPoint {

  static func main() {
    if CommandLine.arguments.first == ChildProcess.dependent { witan_end_with_parent() }
    let arguments = Array(CommandLine.arguments.dropFirst())

    let environment = Environment.ofProcess()
    let code = Program.witan.run(arguments, in: environment)
    Interrupt.pass(on: environment.errors)
    witan_exit(code.rawValue)
  }
}
