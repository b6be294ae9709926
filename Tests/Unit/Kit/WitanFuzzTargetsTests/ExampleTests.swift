import Testing

@testable import WitanFuzzTargets

/// Searches begin with valid examples of all formats.
struct ExampleTests {
  @Test(
    "Every format has valid examples",
    arguments: zip(Format.all.indices, Format.all))
  func formats(_ index: Int, _ format: Format) throws {
    let examples = try format.examples()
    #expect(!examples.isEmpty)
    for example in examples {
      let input = [UInt8(index)] + example
      #expect(FuzzTarget.decode.run(input) == .passed)
      #expect(input.count <= 4_096, "libFuzzer would truncate it")
    }
  }
}

extension Format: CustomTestStringConvertible {
  public var testDescription: String { name }
}
