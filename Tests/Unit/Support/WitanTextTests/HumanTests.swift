import Testing
import Witan

@testable import WitanEvents
@testable import WitanText

struct HumanTests {
  @Test func `thousands are separated`() {
    let cases: [(Int, String)] = [
      (0, "0"), (999, "999"), (1_000, "1,000"), (-1_234_567, "-1,234,567"),
    ]
    for (count, text) in cases { #expect(Human.count(count) == text) }
    #expect(Human.count(UInt64.max) == "18,446,744,073,709,551,615")
    #expect(Human.count(Int64.min) == "-9,223,372,036,854,775,808")
  }

  @Test func `numbers have three significant digits, or all before the point`() {
    let cases: [(Double, String)] = [
      (0, "0"), (1.3, "1.30"), (13.04, "13.0"), (130.4, "130"), (12_345.6, "12,346"),
      (0.042, "0.0420"), (-1.5, "-1.50"), (.infinity, "∞"), (.nan, "—"),
    ]
    for (number, text) in cases { #expect(Human.number(number) == text) }
    #expect(Human.decimal(0.995, places: 2) == "1.00")
    #expect(Human.decimal(-0.001, places: 2) == "0.00")
  }

  @Test func `times have a suitable unit`() {
    let cases: [(Micros, String)] = [
      (.milliseconds(20), "20.0 ms"), (.seconds(2), "2.00 s"), (.seconds(90), "90.0 s"),
      (.seconds(120), "2 min"), (.seconds(200), "3 min 20 s"),
    ]
    for (time, text) in cases { #expect(Human.time(time) == text) }
    #expect(Human.time(nanoseconds: 0) == "0 ns")
    #expect(Human.time(nanoseconds: 850) == "850 ns")
    #expect(Human.time(nanoseconds: 999.6) == "1.00 µs")
    #expect(Human.time(nanoseconds: 1_300_000) == "1.30 ms")
  }

  @Test func `sizes have binary units`() {
    let cases: [(Int, String)] = [
      (0, "0 B"), (512, "512 B"), (1 << 16, "64 KiB"), (3 << 29, "1.50 GiB"),
      ((1 << 20) - 1, "1.00 MiB"), (-2048, "-2 KiB"),
    ]
    for (size, text) in cases { #expect(Human.bytes(size) == text) }
    #expect(Human.bytes(UInt64.max).hasSuffix(" EiB"))
  }
}
