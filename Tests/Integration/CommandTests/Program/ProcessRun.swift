import Foundation
import Harness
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
    let call = "trap '' XFSZ; ulimit -f 0; exec \"$0\" \"$@\""
    return try ProcessRun("/bin/bash", ["-c", call, ProcessCluster.witan] + arguments)
  }
}
