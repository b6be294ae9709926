import Testing
import Witan

struct TimestampTests {
  @Test func `arithmetic stays between 1970 and the distant future`() {
    let time = Timestamp(since1970: .seconds(5))
    let longest = Duration(attoseconds: .max)
    let mostNegative = Duration(attoseconds: .min)
    let cases: [(Timestamp, Timestamp)] = [
      (time + Duration.milliseconds(1), 5_001_000), (time + Duration.milliseconds(-1), 4_999_000),
      (time + longest, .distantFuture), (time - mostNegative, .distantFuture), (time - longest, 0),
      (time + mostNegative, 0),
    ]
    for (result, expected) in cases { #expect(result == expected) }
    #expect(Timestamp(0) - time == Duration.seconds(-5))
    #expect((time + Duration.days(2)).day == 2)
  }
}
