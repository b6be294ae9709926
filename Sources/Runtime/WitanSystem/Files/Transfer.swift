import CWitanSystem
import Witan

/// Repeats a system call until it has transferred all bytes, or returns 0 at the end of the data.
///
/// - Parameter call: Transfers some of the bytes after an offset.
/// - Returns: The number of bytes; nil after an error, with its code in `errno`.
package func transfer<Failure: Error>(
  _ total: Int, _ call: (_ offset: Int) throws(Failure) -> Int
) throws(Failure) -> Int? {
  var done = 0
  while done < total {
    let count = try call(done)
    if count == 0 { break }
    if count > 0 { done += count } else if witan_errno() != WITAN_EINTR { return nil }
  }
  return done
}
