import WitanEvents
import WitanReport
import WitanSystem
import WitanText

/// The file that describes an experiment. Errors name its lines.
struct ExperimentFile {
  let experiment: Experiment
  let content: JSON
  private let simulator: any Simulator
  private let path: String
  private let text: String
  /// The offset of each value, by the keys that lead to it.
  private let offsets: [[String]: Int]

  /// The maximum size in bytes.
  static let limit = 1 << 20
  /// Charts and means can't handle larger numbers, and no run produces them.
  private static let largestNumber = 1e15

  init(_ path: String, in laboratory: Laboratory) throws {
    let text = try TextFile.read(path, limit: Self.limit)
    let (content, offsets): (JSON, [[String]: Int])
    do throws(JSON.SyntaxError) { (content, offsets) = try JSON.located(parsing: text) } catch {
      throw WitanError(
        "it isn't valid JSON", remedy: "write \(error.expected) here",
        at: Self.position(in: path, text, at: error.offset))
    }
    try self.init(content, from: path, text, offsets, laboratory)
  }

  /// Uses a description that was read before.
  init(_ content: JSON, from path: String, in laboratory: Laboratory) throws {
    try self.init(content, from: path, "", [:], laboratory)
  }

  private init(
    _ content: JSON, from path: String, _ text: String, _ offsets: [[String]: Int],
    _ laboratory: Laboratory
  ) throws(WitanError) {
    self.content = content
    self.path = path
    self.text = text
    self.offsets = offsets
    do throws(WitanError) {
      let simulators = laboratory.study.simulators + [ClusterSimulator(laboratory: laboratory)]
      let experiment = try Experiment(content, defaultSubject: simulators[0].name) { option in
        simulators.contains { $0.takesWhole(option) }
      }
      guard let simulator = simulators.first(where: { $0.name == experiment.subject }) else {
        let names = simulators.map(\.name).joined(separator: ", ")
        throw WitanError(
          ["subject"], "is \(experiment.subject.quoted), and not one of \(names)",
          remedy: "give one of them")
      }
      self.experiment = experiment
      self.simulator = simulator
    } catch {
      throw Self.error(error, in: path, text, offsets)
    }
  }

  /// Throws if results can't be those of this experiment.
  func check(_ results: ExperimentResults, in folder: String) throws(WitanError) {
    let areValid = results.numbers.allSatisfy { run, numbers in
      let counts = results.counts[run] ?? []
      return experiment.contains(run) && !numbers.isEmpty
        && numbers.count == results.figures.count && counts.count == results.distributions.count
        && numbers.allSatisfy { ($0 ?? 0).magnitude < Self.largestNumber }
        && counts.joined().allSatisfy { max($0.magnitude, $1.magnitude) < Self.largestNumber }
    }
    guard areValid else {
      throw WitanError(
        "it contains invalid runs", remedy: "run the experiment again with another folder",
        in: folder)
    }
  }

  /// Prepares a run.
  func task(_ run: Experiment.Run) throws -> () throws -> RunFigures {
    let settings = experiment.settings(of: run)
    do {
      return try simulator.task(for: run, of: experiment)
    } catch let error as WitanError where !error.subject.isEmpty {
      throw self.error(error)
    } catch let error as WitanError where error.location == nil {
      // The settings are valid but don't go together. The last one varies fastest.
      throw self.error(
        WitanError(
          settings.last?.path ?? [], "isn't possible: \(error.problem)", remedy: error.remedy))
    }
  }

  func page(of summary: ExperimentSummary) -> String {
    ExperimentDocument(
      summary, content: content, meanings: simulator.meanings
    ).html
  }

  /// An error with its place in the file.
  func error(_ fault: WitanError) -> WitanError { Self.error(fault, in: path, text, offsets) }

  private static func error(
    _ fault: WitanError, in path: String, _ text: String, _ offsets: [[String]: Int]
  ) -> WitanError {
    let subject = fault.subject.isEmpty ? "it" : fault.subject.joined(separator: ".").quotedIfNeeded
    // A missing value is reported at the object that lacks it.
    let known = (0...fault.subject.count).reversed().lazy
      .compactMap { offsets[Array(fault.subject.prefix($0))] }.first
    return WitanError(
      "\(subject) \(fault.problem)", remedy: fault.remedy,
      at: known.map { position(in: path, text, at: $0) } ?? WitanError.Location(file: path))
  }

  private static func position(
    in path: String, _ text: String, at offset: Int
  ) -> WitanError.Location {
    let before = String(decoding: text.utf8.prefix(offset), as: UTF8.self)
    let lines = before.split(separator: "\n", omittingEmptySubsequences: false)
    return WitanError.Location(file: path, line: lines.count, column: (lines.last?.count ?? 0) + 1)
  }
}
