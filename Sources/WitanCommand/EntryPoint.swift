import Glibc

@main
enum EntryPoint {

  static func main() {
    let arguments = Array(CommandLine.arguments.dropFirst())

    let environment = Environment.ofProcess()
    let code = Program.witan.run(arguments, in: environment)
    Interrupt.pass(on: environment.errors)
    exit(code.rawValue)
  }
}
