import Witan
import WitanLedgerSimulation
import WitanSimulation

extension Format {
  /// Byte sequences that occur in the formats.
  static let dictionary: [[UInt8]] = {
    var words: [[UInt8]] = []
    // A frame begins with version and kind, and each nested statement with its kind.
    for kind in StatementKind.allCases {
      words.append([ByteWriter.formatVersion, kind.rawValue])
      words.append([kind.rawValue])
    }
    for record in UInt8(1)...10 { words.append([ByteWriter.formatVersion, record]) }
    for count in [UInt64(1), 2, 3, 4, 64, 65_536, .max] {
      words.append(withUnsafeBytes(of: count.littleEndian) { Array($0) })
      words.append(
        withUnsafeBytes(of: UInt32(truncatingIfNeeded: count).littleEndian) { Array($0) })
    }
    words += Scenario.settings(in: .builtIn).map { Array("\n\($0.name) ".utf8) }
    words += Adversaries.all.map { Array("\nadversary \($0.name) on 1".utf8) }
    words += TestNetwork.four.words
    return words + SMTWords.all
  }()
}
