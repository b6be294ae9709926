import WitanReport
import WitanText

/// The results of an experiment, or of a part of it, with its description.
struct ExperimentRecord: JournalledResults {
  static var command: String { "experiment" }

  let experiment: JSON
  var shard = Shard()
  var results = ExperimentResults()

  var subject: JSON { ["experiment": experiment] }

  init(experiment: JSON, shard: Shard = Shard()) {
    self.experiment = experiment
    self.shard = shard
  }

  init?(subject: JSON, shard: Shard) {
    guard let experiment = subject["experiment"] else { return nil }
    self.init(experiment: experiment, shard: shard)
  }

  mutating func add(entry: JSON) -> Bool {
    // A second list of figures would change the meaning of the numbers before it.
    guard entry["figures"] == nil || results.figures.isEmpty else { return false }
    return results.add(line: entry)
  }
}
