import Foundation
import Testing
import WitanDraw
import XCTest

/// Checks a property for random values.
///
/// ```swift
/// @Test func `reversing twice restores the order`() {
///   property { draw in
///     let xs = try draw(.arrays(of: .integers(in: 0...100)))
///     #expect(xs.reversed().reversed() == xs)
///   }
/// }
/// ```
///
/// A case fails when it throws an error, when an expectation isn't met, or when it traps. The
/// failing case is shrunk and recorded as an issue. Throwing ``DiscardError`` ends a case without a
/// result.
///
/// Cases run on all cores. The cases and the report don't depend on the number of cores.
///
/// - Parameters:
///   - name: A name, for tests with several properties.
///   - cases: The number of cases. Traits and the environment override it.
public func property(
  _ name: String? = nil, cases: Int? = nil, sourceLocation: SourceLocation = #_sourceLocation,
  _ body: @escaping @Sendable (inout Draw) throws -> Void
) {
  let run = PropertyRun(name, sourceLocation, cases: cases) { draw in try body(&draw) }
  run.run()?.record(at: sourceLocation)
}

/// Checks a property that awaits for random values.
public func property(
  _ name: String? = nil, cases: Int? = nil, sourceLocation: SourceLocation = #_sourceLocation,
  _ body: @escaping @Sendable (inout Draw) async throws -> Void
) async {
  let run = PropertyRun(name, sourceLocation, cases: cases, body)
  await run.run()?.record(at: sourceLocation)
}

/// Runs a property and returns a report instead of recording issues.
public func examine(
  _ options: PropertyOptions = .init(), name: String? = nil,
  sourceLocation: SourceLocation = #_sourceLocation,
  _ body: @escaping @Sendable (inout Draw) throws -> Void
) -> PropertyReport {
  let run = PropertyRun(name, sourceLocation, options: options) { draw in try body(&draw) }
  return run.run() ?? run.nothing
}

/// Runs a property that awaits, and returns a report instead of recording issues.
public func examine(
  _ options: PropertyOptions = .init(), name: String? = nil,
  sourceLocation: SourceLocation = #_sourceLocation,
  _ body: @escaping @Sendable (inout Draw) async throws -> Void
) async -> PropertyReport {
  let run = PropertyRun(name, sourceLocation, options: options, body)
  return await run.run() ?? run.nothing
}

struct PropertyRun: Sendable {
  let site: Site
  let options: PropertyOptions
  let body: Body

  init(
    _ name: String?, _ location: SourceLocation, options: PropertyOptions, _ body: @escaping Body
  ) {
    site = Site(name: name, location: location)
    self.options = options
    self.body = body
  }

  /// Uses the options of traits and the environment.
  init(_ name: String?, _ location: SourceLocation, cases: Int?, _ body: @escaping Body) {
    let options = PropertyOptions.current {
      $0.cases = cases ?? $0.cases
      $0.isAnnouncing = true
    }
    self.init(name, location, options: options, body)
  }

  /// A report without cases.
  var nothing: PropertyReport { PropertyReport(title: site.title, key: site.key, seed: 0) }

  /// Runs the property and blocks this thread. Returns nil in a process that runs another property.
  func run() -> PropertyReport? { pool().map(run(on:)) }

  /// Runs the property on a new thread, so that this one stays available.
  func run() async -> PropertyReport? {
    guard let pool = pool() else { return nil }
    return await withCheckedContinuation { continuation in
      Thread { continuation.resume(returning: run(on: pool)) }.start()
    }
  }

  private func run(on pool: CaseThreadPool?) -> PropertyReport {
    defer { pool?.stop() }
    var runner = Runner(site, options, Evaluator(site, options, pool: pool))
    return runner.run()
  }

  /// The threads for the cases: `.some(nil)` if all cases run in another process, nil if none
  /// should run here.
  private func pool() -> CaseThreadPool?? {
    if let wanted = CaseServer.wanted {
      guard wanted == site.description else { return nil }
      CaseServer.serve((0..<CaseServer.threads).map { _ in CaseThreadPool(threads: 1, body: body) })
    }
    let isApart = options.isIsolated && site.test != nil
    return .some(isApart ? nil : CaseThreadPool(threads: max(options.threads, 1), body: body))
  }
}

extension PropertyReport {
  /// Records an issue for each failure, and prints the distribution of labelled cases.
  package func record(at location: SourceLocation) {
    if !distribution.isEmpty {
      print("◆ " + ([summary] + distribution).joined(separator: "\n    "))
    }
    for failed in failures {
      Self.fail(text(of: failed), at: failed.failure.place ?? location)
    }
    for problem in SavedCases(Site(name: nil, location: location)).takeOrphans() {
      Self.fail(problem, at: location)
    }
  }

  private static func fail(_ text: String, at location: SourceLocation) {
    Issue.record("\(text)", sourceLocation: location)
    // XCTest doesn't see the issues of Swift Testing.
    if Test.current == nil { XCTFail("\(location.filePath):\(location.line): \(text)") }
  }
}
