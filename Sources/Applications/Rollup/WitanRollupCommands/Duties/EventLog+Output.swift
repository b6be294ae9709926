import WitanEvents
import WitanProgram
import WitanText

extension EventLog {
  /// Reads all events of a file. Prints a warning if the file is truncated.
  package init(of path: String, _ output: Output) throws(WitanError) {
    try self.init(contentsOf: path)
    if let shortfall { output.warning(shortfall) }
  }
}
