import WitanProgram
import WitanReport
import WitanText

/// `witan experiment`
package enum ExperimentCommand {
  struct Options: Hashable, Sendable {
    var file: String?
    var jobs: Int?
    var shard = Shard()
    /// The folder for the results.
    var folder: String?
  }

  package static func command(in laboratory: Laboratory) -> Command {
    Command(
      "experiment", .study, "compare runs over ranges of settings",
      discussion: [
        "A JSON file names the settings to fix and to vary, and the number of seeds for each "
          + "combination. Settings are the options of witan rollup, or of the command that "
          + "\"subject\" names, simulate or fernet:",
        "{\"fixed\": {\"epochs\": 4}, \"vary\": {\"provers\": [1, 2, 4]}, \"seeds\": 8}",
        "\"compare\" names variants that run with the same seeds. \"design\" is grid, or random with "
          + "\"points\".",
        "Prints means with 95 % confidence intervals, and how much each setting explains. Exits with "
          + "3 or 4 if a run violated safety or liveness.",
      ],
      options: Options(),
      parameters: [
        .operand(\.file, .file, isRequired: true, "JSON file that describes the experiment"),
        .jobs(\.jobs),
        .option(
          "shard", \.shard, .shard,
          "run only one part of the experiment: 2/4 is the second of four parts"),
        .option(
          "out", \.folder, .text("DIR", .files),
          "folder for the results (CSV, SQLite) and a page with charts; repeat the command to resume"
        ),
      ],
      examples: [
        Example("witan experiment absence.json", "prints a table of the results"),
        Example(
          "witan experiment absence.json --out absence", "also writes the results to a folder"),
        Example(
          "witan experiment absence.json --shard 1/2 --out part1",
          "runs the first of two parts of the experiment"),
      ],
      subcommands: [merge(in: laboratory)]
    ) { options, output in
      try ExperimentRun(options, output, in: laboratory).complete()
    }
  }

  private struct MergeOptions: Hashable, Sendable {
    var parts: [String] = []
    var folder: String?
  }

  private static func merge(in laboratory: Laboratory) -> Command {
    Command(
      "merge", .study, "merge the results of an experiment's shards",
      discussion: ["Prints the same report as an experiment without --shard."],
      options: MergeOptions(),
      parameters: [
        .operands(
          \.parts, .text("DIR", .files), atLeastOne: true,
          "results of witan experiment --shard … --out …"
        ).reading(ExperimentFolder.Part.journal.rawValue),
        .option("out", \.folder, .text("DIR", .files), "folder for the merged results"),
      ],
      examples: [
        Example("witan experiment merge part1 part2", "prints the results of both halves"),
        Example(
          "witan experiment merge part1 part2 --out whole", "also writes the results to a folder"),
      ]
    ) { options, output in
      let parts = try ResultJournal<ExperimentRecord>.readParts(
        options.parts.map { ExperimentFolder($0).journal })
      guard let first = parts.first else { return .usage }
      let file = try ExperimentFile(first.experiment, from: options.parts[0], in: laboratory)
      var whole = ExperimentRecord(experiment: first.experiment)
      for (folder, part) in zip(options.parts, parts) {
        try file.check(part.results, in: folder)
        let isFirst = whole.results.figures.isEmpty || part.results.figures.isEmpty
        guard isFirst || whole.results.measuresTheSame(as: part.results) else {
          throw WitanError(
            "its figures are those of another version of witan",
            remedy: "run all parts with one version", in: folder)
        }
        whole.results.merge(part.results)
      }
      let missing = file.experiment.due(after: whole.results) { _ in true }.count
      if missing > 0 {
        output.warning("\(Human.count(missing)) runs are missing; give all parts, and finish them")
      }
      let report = ExperimentReport(file, whole.results)
      let folder = try options.folder.map {
        try ExperimentFolder(making: $0, for: whole.experiment)
      }
      report.print(to: output)
      output.record(report.json)
      try output.save(despite: report.exitCode) {
        try folder?.writeJournal(whole)
        try folder?.save(report)
      }
      return report.exitCode
    }
  }
}

extension ExperimentResults {
  func measuresTheSame(as other: ExperimentResults) -> Bool {
    figures.measureTheSame(as: other.figures)
      && distributions.measureTheSame(as: other.distributions)
  }
}
