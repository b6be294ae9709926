import Foundation
import Testing
import WitanCrypto

@testable import Witan

/// A value with its recorded encoding.
struct GoldenVector: Sendable, CustomTestStringConvertible {
  /// The file name without `.hex`.
  let name: String
  /// The description in the file.
  let about: String
  let bytes: [UInt8]
  /// Whether some bytes decode to this value.
  let isValue: @Sendable ([UInt8]) -> Bool
  /// Decodes bytes and encodes the result.
  let rewritten: @Sendable ([UInt8]) -> Result<[UInt8], FormatError>
  /// Whether a verifier accepts these bytes; nil for unsigned values.
  let isAccepted: (@Sendable ([UInt8]) -> Bool)?

  init<Value: Canonical & Equatable>(
    _ name: String, _ about: String, _ value: Value,
    check: (@Sendable (Value) throws -> Void)? = nil
  ) {
    self.name = name
    self.about = about
    bytes = value.encoded
    isValue = { (try? Value(decoding: $0)) == value }
    rewritten = { bytes in
      do throws(FormatError) {
        return .success(try Value(decoding: bytes).encoded)
      } catch {
        return .failure(error)
      }
    }
    guard let check else {
      isAccepted = nil
      return
    }
    isAccepted = { bytes in
      do {
        try check(try Value(decoding: bytes))
        return true
      } catch {
        return false
      }
    }
  }

  var testDescription: String { name }
}

// MARK: - Files

extension GoldenVector {
  static let folder = URL(filePath: #filePath).deletingLastPathComponent()
    .deletingLastPathComponent().appending(path: "Golden")

  /// Whether to write the files. Such a run fails, so that no recording goes unnoticed.
  static var isRecording: Bool { ProcessInfo.processInfo.environment["WITAN_RECORD"] == "1" }

  var file: URL { Self.folder.appending(path: name + ".hex") }

  /// A comment and the bytes in hexadecimal, 32 in each line.
  var text: String {
    let lines = stride(from: 0, to: bytes.count, by: 32).map {
      Hex.encode(bytes[$0..<min($0 + 32, bytes.count)])
    }
    return "# \(about) (\(bytes.count) bytes)\n" + lines.joined(separator: "\n") + "\n"
  }

  func recorded() throws -> [UInt8] {
    let lines = try String(contentsOf: file, encoding: .utf8).split(separator: "\n")
    return try #require(Hex.decode(lines.filter { !$0.hasPrefix("#") }.joined()))
  }
}
