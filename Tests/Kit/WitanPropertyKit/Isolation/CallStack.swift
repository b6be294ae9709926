import Foundation

/// The calls that led to a trap, as offsets in the tests' binary, the innermost first.
struct CallStack: Codable, Sendable {
  typealias Capture = @convention(c) (UnsafeMutablePointer<UInt>, Int32) -> Int32

  static let limit = 48

  /// The C library's `backtrace`. Only its first call allocates memory.
  static let capture: Capture? = dlsym(nil, "backtrace").map { symbol in
    let capture = unsafeBitCast(symbol, to: Capture.self)
    var frame: UInt = 0
    _ = capture(&frame, 1)
    return capture
  }

  /// The file with the tests, and its addresses in this process. Swift Build makes it a shared library.
  /// Both are empty without Linux.
  private static let (binary, image): (String, Range<UInt>) = {
    let maps = (try? FileHandle(forReadingAtPath: "/proc/self/maps")?.readToEnd()) ?? Data()
    let regions = String(decoding: maps, as: UTF8.self).split(separator: "\n").map { line in
      let ends = line.prefix { $0 != " " }.split(separator: "-").compactMap { UInt($0, radix: 16) }
      return (file: line.drop { $0 != "/" }, ends: ends)
    }
    // The regions are in order.
    let file = regions.first { $0.ends.last ?? 0 > UInt(bitPattern: #dsohandle) }?.file ?? ""
    let addresses = regions.filter { $0.file == file }.flatMap(\.ends)
    return (String(file), (addresses.min() ?? 0)..<(addresses.max() ?? 0))
  }()

  private let offsets: [UInt]

  /// The frames begin with the signal handler and the system's call of it.
  init(inHandler frames: some Collection<UInt>) {
    offsets = frames.drop(while: Self.image.contains).dropFirst().enumerated()
      .filter { Self.image.contains($1) }
      // All but the first are return addresses, which may belong to the next line.
      .map { $1 - Self.image.lowerBound - ($0 == 0 ? 0 : 1) }
  }

  /// The folders of Witan's libraries.
  private static let libraries: [String] = {
    let root = #filePath.components(separatedBy: "/Tests/Kit/WitanPropertyKit/")[0]
    return ["\(root)/Sources/", "\(root)/Tests/Kit/"]
  }()

  /// Adds the innermost line with source code to a failure, and the reason of a trap that prints
  /// none. If that line is in one of Witan's libraries, it also adds the caller's own.
  func explain(_ failure: inout PropertyError) {
    let reason = "Swift runtime failure: "
    var isFirst = true
    for line in symbols.split(separator: "\n") {
      if isFirst, line.hasPrefix(reason) {
        failure.message = "trapped: \(line.dropFirst(reason.count))"
      }
      let parts = line.split(separator: ":")
      guard parts.count > 1, parts[0].hasSuffix(".swift"),
        let number = Int(parts[1].prefix(while: \.isNumber)), number > 0,
        FileManager.default.fileExists(atPath: String(parts[0]))
      else { continue }
      let isOwn = !Self.libraries.contains(where: parts[0].hasPrefix)
      if isFirst || isOwn {
        failure.message += "\(isFirst ? " at" : ", called at") \(parts[0]):\(number)"
      }
      if isOwn { return }
      isFirst = false
    }
  }

  /// Function names and locations in alternate lines; empty if no tool is installed.
  private var symbols: String {
    for tool in ["llvm-symbolizer", "addr2line"] where !offsets.isEmpty {
      let process = Process()
      let pipe = Pipe()
      process.executableURL = URL(filePath: "/usr/bin/env")
      process.arguments =
        [tool, "-f", "-i", "-e", Self.binary] + offsets.map { "0x" + String($0, radix: 16) }
      process.standardOutput = pipe
      process.standardError = FileHandle.nullDevice
      guard (try? process.run()) != nil, let output = try? pipe.fileHandleForReading.readToEnd(),
        !output.isEmpty
      else { continue }
      return String(decoding: output, as: UTF8.self)
    }
    return ""
  }
}
