import Witan

// Each section is compiled only if the package trait of its name is enabled.

#if Logging
  import Logging

  extension NodeConfiguration {
    /// Sends the node's messages to a logger of swift-log.
    public mutating func log(to logger: Logger) {
      log = { level, text in
        logger.log(level: Logger.Level(rawValue: level.rawValue) ?? .info, "\(text)")
      }
    }
  }
#endif

#if Metrics
  import Metrics

  extension Node {
    /// Reports the node's status to swift-metrics each second, until the task is cancelled.
    func reportMetrics(dimensions: [(String, String)]) async {
      var reported: [String: UInt64] = [:]
      func report(_ status: NodeStatus) {
        for (name, _, value) in status.counters {
          let earlier = reported.updateValue(value, forKey: name) ?? 0
          Metrics.Counter(label: "witan_\(name)_total", dimensions: dimensions)
            .increment(by: value - earlier)
        }
        for (name, _, value) in status.gauges {
          Gauge(label: "witan_\(name)", dimensions: dimensions).record(Double(value))
        }
      }
      while !Task.isCancelled {
        try? await Task.sleep(for: .seconds(1))
        report(status)
      }
    }
  }
#endif

#if ServiceLifecycle
  import ServiceLifecycle

  extension Node: Service {}
#endif

extension Node {
  /// Runs `body`, and calls `stop` when the node has to end.
  func supervise(
    _ body: () async throws -> Void, stop: @escaping @Sendable () -> Void
  ) async throws {
    #if Metrics
      async let _ = reportMetrics(dimensions: [("replica", "\(identity.rawValue)")])
    #endif
    try await withTaskCancellationHandler(
      operation: {
        #if ServiceLifecycle
          try await withGracefulShutdownHandler(operation: body, onGracefulShutdown: stop)
        #else
          try await body()
        #endif
      }, onCancel: stop)
  }
}
