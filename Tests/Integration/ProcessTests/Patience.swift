import Harness
import Testing
import WitanTestSupport

extension Trait where Self == PatienceTrait {
  /// Ends a test whose nodes don't serve. At their full sizes, the tests take minutes.
  static var patienceWithNodes: Self { .patience(seconds: ProcessCluster.isLong ? 1_200 : 100) }
}
