import CWitanSystem
import WitanProgram
import WitanText

/// `witan new`
struct NewCommand: Sendable {
  private var path: String?
  private var clone: String?

  static let command: Command = Command(
    "new", .build, "write a package with an application, its program and its tests",
    discussion: [
      "The new package builds and passes its tests. Its README says how to run it, and suggests a bug to plant for the tests to find."
    ],
    options: Self(),
    parameters: [
      .operand(
        \.path, .text("NAME"), isRequired: true,
        "folder to create; the program gets the same name"),
      .option(
        "witan", \.clone, .text("DIR", .files),
        "clone of Witan that the package depends on (default: the clone that contains this program)"
      ),
    ],
    examples: [
      Example("witan new ../depot", "writes the application Depot beside this folder"),
      Example(
        "witan new tool-shed --witan .", "writes ToolShed, which depends on that clone"),
    ]
  ) { options, output in
    let path = options.path ?? ""
    let template = try PackageTemplate(
      name: String(path.split(separator: "/").last ?? ""), clone: options.findClone())
    guard !witan_exists(path) else {
      throw WitanError("\(path.quotedPath) exists already", remedy: "give a new folder")
    }
    let files = try template.files()
    try TextFile.makeFolder(path)
    for (file, text) in files {
      for slash in file.indices where file[slash] == "/" {
        try TextFile.makeFolder("\(path)/\(file[..<slash])")
      }
      try TextFile.write(text + "\n", to: "\(path)/\(file)")
      output.line("\(path)/\(file)")
    }
    output.line()
    output.line("Try: cd \(path.quotedPath) && \(template.testCommand)")
    output.record(["folder": .string(path), "files": .strings(files.map(\.path))])
    return .success
  }

  /// The absolute path of the clone.
  private func findClone() throws -> String {
    var parts =
      TextFile.absolutePath(of: clone ?? String(cString: witan_executable()))?.split(separator: "/")
      ?? []
    while !parts.isEmpty {
      let folder = "/" + parts.joined(separator: "/")
      if TextFile.isFolder("\(folder)/Sources/Runtime/WitanProgram") { return folder }
      parts.removeLast()
    }
    throw WitanError(
      "\(clone?.quotedPath ?? "this program") isn't in a clone of Witan",
      remedy: "give the folder of one with --witan")
  }
}
