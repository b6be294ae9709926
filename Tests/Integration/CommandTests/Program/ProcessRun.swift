import Foundation
import Testing

/// The result of a process.
struct ProcessRun {
  let code: Int32
  let output: String
  let errors: String

  /// Runs an executable to its end. `output` replaces the captured standard output.
  init(
    _ executable: String, _ arguments: [String], environment: [String: String] = [:],
    output: FileHandle? = nil, in folder: URL? = nil
  ) throws {
    let process = Process()
    process.executableURL = URL(filePath: executable)
    process.arguments = arguments
    if let folder { process.currentDirectoryURL = folder }
    process.environment = ["PATH": "/usr/bin:/bin"].merging(environment) { $1 }
    let outputs = Pipe()
    let errors = Pipe()
    process.standardInput = FileHandle.nullDevice
    process.standardOutput = output ?? outputs
    process.standardError = errors
    try process.run()
    try outputs.fileHandleForWriting.close()
    let text = try outputs.fileHandleForReading.readToEnd() ?? Data()
    let complaint = try errors.fileHandleForReading.readToEnd() ?? Data()
    process.waitUntilExit()
    self.code = process.terminationStatus
    self.output = String(decoding: text, as: UTF8.self)
    self.errors = String(decoding: complaint, as: UTF8.self)
  }

  /// Runs `witan` with a file size limit of zero, so that writes fail as on a full disk.
  static func onFullDisk(_ arguments: String...) throws -> ProcessRun {
    let executable = try #require(witan)
    let call = "trap '' XFSZ; ulimit -f 0; exec \"$0\" \"$@\""
    return try ProcessRun("/bin/bash", ["-c", call, executable] + arguments)
  }

  /// The `witan` executable of this build.
  static var witan: String? {
    let tests = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")
    let path = tests.map { URL(filePath: $0).deletingLastPathComponent().path + "/witan" }
    return path.flatMap { FileManager.default.isExecutableFile(atPath: $0) ? $0 : nil }
  }
}
