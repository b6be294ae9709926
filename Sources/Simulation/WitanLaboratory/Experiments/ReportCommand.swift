import WitanEventFiles
import WitanEvents
import WitanProgram
import WitanReport
import WitanSystem
import WitanText

/// `witan report`
package enum ReportCommand {
  struct Options: Hashable, Sendable {
    /// A file of events, or an experiment's folder.
    var source: String?
    var page: String?
  }

  package static func command(in laboratory: Laboratory) -> Command {
    Command(
      "report", .study, "write an HTML page with charts of a run or an experiment",
      discussion: ["The page is a single file without external resources."],
      options: Options(),
      parameters: [
        .operand(
          \.source, .text("EVENTS|DIR", .files), isRequired: true,
          "events that --events recorded, or the folder of an experiment"
        ).reading(ExperimentFolder.Part.journal.rawValue),
        .option("out", \.page, .text("FILE.html", .files), "the page to write; required"),
      ],
      examples: [
        Example(
          "witan rollup --events run.sqlite && witan report run.sqlite --out run.html",
          "draws attestations, partitions and chains of a rollup"),
        Example(
          "witan simulate --events run.sqlite && witan report run.sqlite --out run.html",
          "draws the timeline of a cluster"),
        Example("witan report absence --out absence.html", "draws the charts of an experiment"),
      ]
    ) { options, output in
      let source = options.source ?? ""
      guard let path = options.page else {
        throw WitanError("--out is missing", remedy: "give --out FILE.html")
      }
      let html =
        TextFile.isFolder(source)
        ? try experiment(source, in: laboratory) : try events(source, output, in: laboratory)
      try TextFile.write(html, to: path)
      output.line("wrote \(path.quotedPath) (\(Human.bytes(html.utf8.count)))")
      output.record(["page": .string(path), "bytes": .count(html.utf8.count)])
      return .success
    }
  }

  private static func experiment(_ folder: String, in laboratory: Laboratory) throws -> String {
    let record = try ResultJournal<ExperimentRecord>.read(ExperimentFolder(folder).journal)
    let file = try ExperimentFile(record.experiment, from: folder, in: laboratory)
    try file.check(record.results, in: folder)
    return file.page(of: ExperimentSummary(file.experiment, record.results))
  }

  private static func events(
    _ path: String, _ output: Output, in laboratory: Laboratory
  ) throws -> String {
    let reader = try EventReader(path: path)
    let first = try reader.next()
    return try page(of: laboratory.report(for: first), path, reader, first, output)
  }

  private static func page(
    of beginning: some EventReport, _ path: String, _ reader: EventReader, _ first: [Event],
    _ output: Output
  ) throws -> String {
    let progress = output.progress("reading")
    var story = beginning
    var events = first
    var count = 0
    while !events.isEmpty {
      story.add(contentsOf: events)
      count += events.count
      progress.update(count, detail: "events")
      events = try reader.next()
    }
    progress.finish()
    if let shortfall = reader.shortfall { output.warning(shortfall) }
    var page = HTMLDocument(title: story.title, summary: story.summary)
    if let shortfall = reader.shortfall { page.append(.text("Events are missing: \(shortfall).")) }
    page.append(contentsOf: story.blocks)
    page.append(contentsOf: reproduction(reader.command))
    return page.html
  }

  /// The commands that make the page again. Readers paste them, so a command from the file is shown
  /// only if it does nothing but call witan.
  private static func reproduction(_ command: String?) -> [HTMLDocument.Block] {
    guard let command, command.isOnlyCall(of: "witan") else {
      return [
        .heading("Reproduce"),
        .text("The file doesn't record the command that made the events."),
      ]
    }
    return [
      .heading("Reproduce"), .text("These commands make the same events and this page:"),
      .code("\(command) --events run.sqlite\nwitan report run.sqlite --out run.html"),
    ]
  }
}
