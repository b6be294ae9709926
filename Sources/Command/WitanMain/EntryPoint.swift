import WitanCommand
import WitanLaboratory
import WitanProgram

@main enum EntryPoint {
  static func main() {
    TrialWorker.serveIfAsked(in: .witan)
    Program.witan.main()
  }
}
