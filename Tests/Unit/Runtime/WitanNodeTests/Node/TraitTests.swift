#if Logging && Metrics && ServiceLifecycle
  import Logging
  import Metrics
  import ServiceLifecycle
  import Synchronization
  import Testing
  import WitanNode

  @Suite("Package traits", .timeLimit(.minutes(1)))
  struct TraitTests {
    private static let lines = Mutex<[String]>([])

    private struct Log: LogHandler {
      var metadata = Logger.Metadata()
      var logLevel = Logger.Level.info

      subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
      }

      func log(event: LogEvent) { lines.withLock { $0.append("\(event.level) \(event.message)") } }
    }

    private final class Count: CounterHandler {
      let label: String

      init(_ label: String) { self.label = label }

      func increment(by amount: Int64) { lines.withLock { $0.append("\(label) \(amount)") } }
      func reset() {}
    }

    private struct Counters: MetricsFactory {
      func makeCounter(label: String, dimensions: [(String, String)]) -> CounterHandler {
        Count(label)
      }
      func makeRecorder(label: String, dimensions: [(String, String)], aggregate: Bool)
        -> RecorderHandler
      { NOOPMetricsHandler.instance }
      func makeTimer(label: String, dimensions: [(String, String)]) -> TimerHandler {
        NOOPMetricsHandler.instance
      }
      func destroyCounter(_ handler: CounterHandler) {}
      func destroyRecorder(_ handler: RecorderHandler) {}
      func destroyTimer(_ handler: TimerHandler) {}
    }

    @Test("A node in a service group logs, counts, and shuts down gracefully")
    func service() async throws {
      MetricsSystem.bootstrap(Counters())
      let (network, logger) = (try LocalNetwork(1), Logger(label: "node") { _ in Log() })
      var configuration = try network.configuration(of: 0)
      configuration.log(to: logger)
      let group = ServiceGroup(services: [try Node(Guestbook(), configuration)], logger: logger)
      async let run: Void = group.run()
      _ = try await network.client().submit([1])
      await group.triggerGracefulShutdown()
      try await run
      let lines = Self.lines.withLock { $0 }
      #expect(lines.contains { $0.hasPrefix("notice r0 of local listens") })
      #expect(lines.contains("witan_executed_requests_total 1"))
    }
  }
#endif
