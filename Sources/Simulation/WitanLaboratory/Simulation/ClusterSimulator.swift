import Witan
import WitanEvents
import WitanProgram
import WitanReport
import WitanSimulation
import WitanText

/// `witan simulate` for experiments and the dashboard.
struct ClusterSimulator: Simulator {
  let laboratory: Laboratory
  let command = ["simulate"]
  let title = "PBFT cluster"
  let presets: Presets = [
    "Four replicas": [:],
    "Leader crashes": ["crash": "0@1s..4s", "blocks": "40"],
    "Lossy links": ["replicas": "7", "loss": "0.1", "blocks": "40"],
    "Partition": ["partition": "1s..3s:0,1|2,3", "blocks": "40"],
    "Equivocating leader": ["adversary": "equivocating-leader"],
    "Fork": ["faulty": "2", "adversary": "equivocating-leader"],
  ]
  let mainSettings = ["replicas", "faulty", "adversary", "latency", "loss", "partition", "crash"]
  /// Only tests of the engine need these.
  let hiddenSettings = [
    "reserve", "exclusive", "start", "delivery", "save-time", "query-time", "undecided",
    "wrong-solvers",
    "administrators", "approvers", "large-values", "sustain", "epoch", "budget", "digest-threshold",
    "delta-threshold", "horizon", "sessions", "first-height", "first-view", "first-time",
  ]
  let initial = SimulateOptions()
  var parameters: [Parameter<SimulateOptions>] { SimulateOptions.parameters(in: laboratory) }

  func length(of options: SimulateOptions) throws -> UInt64 {
    try ScenarioRequest(options, in: laboratory).scenario.blocks
  }

  func task(
    _ options: SimulateOptions, seed: UInt64, of experiment: Experiment
  ) throws -> () throws -> RunFigures {
    var scenario = try ScenarioRequest(options, in: laboratory).scenario
    scenario.seed = seed
    return {
      var run = try Run(scenario)
      let outcome = run.complete(scenario)
      return RunFigures(of: run, Run.Judgement(of: run, scenario, outcome))
    }
  }
}

extension RunFigures {
  fileprivate init(of run: Run, _ judgement: Run.Judgement) {
    let latency = Percentiles(run.waits.latencies)
    let finality = Percentiles(run.finalities)
    let blocks = Double(run.decided.rawValue)
    let statistics = run.cluster.statistics
    func time(_ key: String, _ title: String, _ span: Micros?) -> Value {
      Value(Figure(key, title, .millis), span.map { Double($0.rawValue) / 1e3 })
    }
    self.init(
      values: [
        time(
          "longestStallMillis", "longest time without a decision",
          run.waits.longestStall(until: run.cluster.now)),
        time("latencyMedianMillis", "client latency, median", latency?.p50),
        time("latencyP99Millis", "client latency, 99th percentile", latency?.p99),
        time("latencyMaxMillis", "client latency, maximum", latency?.max),
        Value(Figure("blocksPerSecond", "throughput", "blocks per second"), run.blocksPerSecond),
        Value(Figure("viewChanges", "view changes", "view changes"), Double(run.viewChanges.count)),
        time("finalityMedianMillis", "proposal to decision, median", finality?.p50),
        time("finalityP99Millis", "proposal to decision, 99th percentile", finality?.p99),
        time("finalityMaxMillis", "proposal to decision, maximum", finality?.max),
        Value(
          Figure("messagesPerBlock", "messages per block", "messages"),
          Double(statistics.messages) / blocks),
        Value(
          Figure("bytesPerBlock", "bytes per block", "bytes"), Double(statistics.bytes) / blocks),
        Value(
          Figure("complete", "runs that decided all blocks", .share),
          judgement.outcome.isComplete ? 1 : 0),
        Value(Figure("safe", "safe runs", .share), judgement.isSafe ? 1 : 0),
        Value(Figure("live", "live runs", .share), judgement.isLive ? 1 : 0),
      ])
  }
}
