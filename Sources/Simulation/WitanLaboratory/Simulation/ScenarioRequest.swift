import Witan
import WitanSimulation
import WitanSystem
import WitanText

/// A scenario composed from options and a file. Errors name the option or the file at fault.
struct ScenarioRequest {
  private(set) var scenario: Scenario
  private let options: SimulateOptions
  /// The number of faults that come from the file. They are the first ones.
  private let faultsOfFile: Int
  /// The named adversaries for which there are too few faulty replicas.
  private(set) var unusedAdversaries: [String] = []

  init(_ options: SimulateOptions, in laboratory: Laboratory) throws {
    self.options = options
    scenario =
      try options.file.map { try Self.read($0, in: laboratory) } ?? laboratory.plainScenario
    faultsOfFile = scenario.faults.count
    for change in options.changes { try change.apply(to: &scenario) }
    if options.isFree { scenario.removeCosts() }
    if options.file == nil, scenario.application == laboratory.application.simulated {
      chooseSolver()
    }
    scenario.faults += (options.partitions + options.crashes).map(\.fault)
    if options.faulty != nil || options.adversaries != nil { try assignAdversaries() }
    if let flaw = scenario.flaw {
      throw WitanError("\(subject(of: flaw)): \(flaw.problem)", remedy: flaw.remedy)
    }
  }

  /// Reads a scenario file.
  static func read(_ path: String, in laboratory: Laboratory) throws -> Scenario {
    let text = try TextFile.read(path, limit: Scenario.textLimit)
    do throws(WitanError) { return try Scenario(parsing: text, in: laboratory.catalogue) } catch {
      var error = error
      error.location?.file = path
      throw error
    }
  }

  /// Starts a run.
  func begin() throws -> Run {
    do {
      return try Run(scenario)
    } catch let fault as GenesisError {
      throw WitanError("the cluster can't start", remedy: fault.description)
    }
  }

  /// Uses Z3 if that takes only seconds. Each replica checks each claim.
  private mutating func chooseSolver() {
    guard !options.changes.contains(where: { $0.name == "solver" }) else { return }
    let factors = [
      UInt64(scenario.replicas), scenario.blocks, UInt64(scenario.operations),
      UInt64(scenario.clients),
    ]
    scenario.solver = factors.reduce(1.0) { $0 * Double($1) } <= 4_000 ? .real : .simulated
  }

  /// Assigns the adversaries round-robin to the first replicas, which lead first.
  private mutating func assignAdversaries() throws {
    var names = ["silent"]
    if case .names(let given) = options.adversaries { names = given }
    let count = options.faulty ?? names.count
    guard count <= scenario.replicas else {
      throw WitanError(
        "--faulty \(count) is more than the \(scenario.replicas) replicas",
        remedy: "give \(scenario.replicas) or less")
    }
    scenario.adversaries = []
    for name in names.grouped(by: \.self).map(\.name) {
      let machines = NodeSet((0..<count).filter { names[$0 % names.count] == name })
      if machines.isEmpty {
        unusedAdversaries.append(name)
      } else {
        scenario.adversaries.append(AdversaryRole(name, machines: machines))
      }
    }
  }

  // MARK: Errors

  /// Names the option, or the part of the file, that causes a flaw, for the start of an error
  /// message.
  private func subject(of flaw: WitanError) -> String {
    switch flaw.part {
    case nil:
      let changes = (flaw.subject + ["replicas"]).lazy.compactMap { name in
        options.changes.first { $0.name == name }
      }
      return changes.first?.spelling ?? options.file?.quotedPath
        ?? "--replicas \(scenario.replicas)"
    case .adversary(let index):
      return subject(ofStatement: "\(scenario.adversaries[index])")
    case .fault(let index):
      guard index >= faultsOfFile else {
        return subject(ofStatement: "\(scenario.faults[index])")
      }
      let own = index - faultsOfFile
      return own < options.partitions.count
        ? "--partition \(options.partitions[own].text.quotedIfNeeded)"
        : "--crash \(options.crashes[own - options.partitions.count].text.quotedIfNeeded)"
    }
  }

  /// Names a statement of the file for an error message. The statement was valid when the file was
  /// read, so an option --replicas may have made it invalid, and is named too.
  private func subject(ofStatement statement: String) -> String {
    let change = options.changes.first { $0.name == "replicas" }.map { "\($0.spelling) for " }
    let file = options.file.map { "\($0.quotedPath) with " }
    return "\(change ?? "")\(file ?? "")\(statement.quoted)"
  }
}
