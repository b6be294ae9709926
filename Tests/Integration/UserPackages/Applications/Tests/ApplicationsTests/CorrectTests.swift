import Testing
import WitanTesting

@Suite struct CorrectTests {
  @Test func poll() async throws { try await attack(Poll(isCorrect: true)) }

  @Test func lease() async throws { try await attack(Lease(isCorrect: true)) }

  @Test func gauge() async throws { try await attack(Gauge(isCorrect: true)) }

  @Test func tickets() async throws { try await attack(Tickets(isCorrect: true)) }

  @Test func fund() async throws { try await attack(Fund(isCorrect: true)) }
}
