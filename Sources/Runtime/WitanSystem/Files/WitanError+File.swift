import CWitanSystem
import WitanText

extension WitanError {
  /// A file that has another writer.
  package init(busy file: String) {
    self.init(
      file, problem: "another process is writing it", remedy: "wait for it, or give another name")
  }

  /// A failed system call. A wrong path is an input error; a full disk isn't.
  package init(_ file: String, cannot verb: String, code: Int32) {
    let isInput = witan_is_path_error(code)
    self.init(
      file, problem: "can't \(verb) it: \(String(cString: witan_strerror(code)))",
      remedy: isInput ? "check the path" : "check the disk, and try again",
      cause: isInput ? .input : .environment)
  }
}
