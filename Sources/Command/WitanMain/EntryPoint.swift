import WitanCommand
import WitanProgram

@main enum EntryPoint {
  static func main() { Program.witan.main() }
}
