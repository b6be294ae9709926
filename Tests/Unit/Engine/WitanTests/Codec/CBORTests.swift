import Foundation
import Testing
import WitanPropertyKit

@testable import Witan

struct CBORTests {
  @Test(
    "F102: text that would take quadratic time to compare is neither read nor written",
    arguments: ["\u{301}\u{316}", "\u{F73}\u{F75}", "\u{10EFD}\u{1E4EC}"])
  func f102CombiningMarks(pair: String) throws {
    let (most, tooMany) = (
      "a" + String(repeating: pair, count: 32), String(repeating: pair, count: 33)
    )
    let usual = [most + most: String(repeating: "ภาษาไทยไม่เว้นวรรค漢字", count: 100)]
    #expect(try CBOR.decode(from: CBOR.encode(usual)) == usual)

    var text: [UInt8] = []
    tooMany.append(to: &text)
    let other: [UInt8] = [0x61, 0x61]
    for bytes in [[0xA1] + text + other, [0xA1] + other + text] {
      #expect(throws: FormatError.self) { try CBOR.decode([String: String].self, from: bytes) }
    }
    #expect(throws: FormatError.self) { try CBOR.encode(tooMany) }
    #expect(throws: FormatError.self) { try CBOR.encode([[tooMany: 1]]) }
  }

  indirect enum Tree: Hashable, Codable {
    case leaf
    case numbers(Int8, Int, UInt64, Int128, Double)
    case text(String?, [UInt8], Bool)
    case set(Set<Tree>)
    case map([Tree: Int], [String: Int?], [Int: Bool])

    static func drawn(_ draw: inout Draw, depth: Int = 2) throws -> Tree {
      let children = try (0..<(depth == 0 ? 0 : 4)).map { _ in try drawn(&draw, depth: depth - 1) }
      let (text, number): (String, Int) = try (draw(.strings()), draw(.integers()))
      return switch draw.integer(in: 0...4) {
      case 0: .leaf
      case 1:
        try .numbers(
          draw(.integers()), number, draw(.integers()), Int128(number) << 40, draw(.doubles()))
      case 2: .text(text.isEmpty ? nil : text, try draw(.bytes()), draw.chance(0.5))
      case 3: .set(Set(children))
      default:
        .map(
          Dictionary(zip(children, 0...)) { $1 }, [text + "x": nil, "": number],
          [9: true, 10: false, -1: true])
      }
    }
  }

  @Test func `the bytes are those of RFC 8949`() throws {
    let vectors: [(any Encodable, String)] = [
      (23, "17"), (24, "1818"), (1_000_000, "1a000f4240"), (UInt64.max, "1bffffffffffffffff"),
      (-1_000, "3903e7"),
      (1.1, "fb3ff199999999999a"), (-Double.nan, "fb7ff8000000000000"), (true, "f5"),
      (Int?.none, "f6"), ("ü", "62c3bc"),
      ([1, 2] as [UInt8], "420102"), ([[1], [2, 3]], "828101820203"),
      (["aa": 1, "b": 2], "a261620262616101"),
      (Set([3, 1, 2]), "83010203"), (Tree.leaf, "a1646c656166a0"), (Micros(5), "05"),
    ]
    for (value, hex) in vectors { #expect(try Hex.encode(CBOR.encode(value)) == hex) }
  }

  @Test func `values return, with the same bytes, and damaged ones don't trap`() {
    property { draw in
      let tree = try Tree.drawn(&draw)
      var bytes = try CBOR.encode(tree)
      let decoded: Tree = try CBOR.decode(from: bytes)
      try expect(decoded == tree && CBOR.encode(decoded) == bytes)
      try expect((try? CBOR.decode(Tree.self, from: bytes.dropLast())) == nil)
      bytes[draw.integer(in: 0...bytes.count - 1)] = draw.integer(in: 0...255)
      _ = try? CBOR.decode(Tree.self, from: bytes)
    }
  }

  @Test func `types of Foundation and Witan work, also in JSON`() throws {
    struct All: Equatable, Codable {
      var id = UUID(), date = Date(timeIntervalSince1970: 5), data = Data([1, 200]),
        price = Decimal(1.5)
      var key = PublicKey(), time = Micros.days(1), range = 1..<5, span = Duration.seconds(3),
        cursor = EventCursor.start
    }
    let all = All()
    #expect(try CBOR.decode(from: CBOR.encode(all)) == all)
    #expect(try JSONDecoder().decode(All.self, from: JSONEncoder().encode(all)) == all)
  }

  @Test func `hostile bytes cost little`() throws {
    /// Tries twice at each level.
    struct Either: Codable {
      init(from decoder: any Decoder) throws {
        _ = try (try? [Either](from: decoder)) ?? [Either](from: decoder)
      }
    }
    let deep = [UInt8](repeating: 0x81, count: 100) + [0]
    let inputs: [[UInt8]] = [
      deep, deep.suffix(50), [0x9B] + [UInt8](repeating: 0xFF, count: 8), [0x98, 0], [0x9F, 0xFF],
      [0x80, 0],
    ]
    for bytes in inputs {
      #expect(throws: (any Error).self) { try CBOR.decode(Either.self, from: bytes) }
    }
    #expect(throws: FormatError.self) {
      try CBOR.decode([String: Int].self, from: [0xA2, 0x60, 0, 0x60, 1])
    }
    #expect(throws: FormatError.invalid("a key")) {
      try CBOR.decode([String: Int].self, from: [0xA1, 0x61, 0xFF, 0])
    }
    // What can be written can be read.
    var tree = Tree.leaf
    while let bytes = try? CBOR.encode(tree) { tree = .set([try CBOR.decode(from: bytes)]) }
  }
}
