import Foundation
import WitanFuzzTargets

extension Harness {
  /// Runs a command, if there is one, and ends the process.
  ///
  /// | argument | effect |
  /// |---|---|
  /// | `--dictionary` | prints the target's dictionary in libFuzzer's format |
  /// | `--examples FOLDER` | writes the target's examples as `example-NN` |
  /// | `--show FILE` | prints the case of an input |
  /// | `--shrink FILE OUT` | writes and prints the smallest input with the same finding |
  ///
  /// `--shrink` exits with 3 if there is no finding, and with 1 if the target has no choices to shrink.
  func runCommand(_ arguments: [String]) {
    guard let command = arguments.first, command.hasPrefix("--") else { return }
    switch (command, arguments.count) {
    case ("--dictionary", 1): printDictionary()
    case ("--examples", 2):
      for (index, example) in target.examples.enumerated() {
        write(example, to: "\(arguments[1])/example-\(index < 10 ? "0" : "")\(index)")
      }
    case ("--show", 2):
      print(target.description(of: read(arguments[1])) ?? "\(target.name) has no readable form")
    case ("--shrink", 3): shrink(arguments[1], to: arguments[2])
    default:
      print(
        "usage: --dictionary, --examples FOLDER, --show FILE or --shrink FILE OUT")
      exit(2)
    }
    exit(0)
  }

  private func printDictionary() {
    for word in target.dictionary where !word.isEmpty {
      let escaped = word.map { byte in
        "\\x" + (byte < 16 ? "0" : "") + String(byte, radix: 16)
      }
      print("\"\(escaped.joined())\"")
    }
  }

  private func shrink(_ path: String, to out: String) {
    let bytes = read(path)
    let start = clock()
    guard case .found(let finding) = target.run(bytes) else { exit(3) }
    // At most 100 seconds of processor time.
    let runs = 100_000_000 / max(clock() - start, 1)
    guard let small = target.shrunk(bytes, budget: min(2_000, runs)),
      case .found(let smallest) = target.run(small)
    else {
      print(finding)
      exit(1)
    }
    print("\(bytes.count) bytes became \(small.count): \(smallest)\n")
    print(target.description(of: small) ?? "")
    write(small, to: out)
  }

  private func write(_ bytes: [UInt8], to path: String) {
    guard let file = fopen(path, "w") else {
      print("can't write \(path)")
      exit(1)
    }
    _ = bytes.withUnsafeBytes { fwrite($0.baseAddress, 1, $0.count, file) }
    fclose(file)
  }

  private func read(_ path: String) -> [UInt8] {
    guard let file = fopen(path, "r") else {
      print("can't read \(path)")
      exit(1)
    }
    defer { fclose(file) }
    var bytes: [UInt8] = []
    var buffer = [UInt8](repeating: 0, count: 1 << 16)
    while true {
      let count = fread(&buffer, 1, buffer.count, file)
      guard count > 0 else { return bytes }
      bytes += buffer[..<count]
    }
  }
}
