/// The version of Witan, as the command and the HTTP service report it.
package let witanVersion = "0.1.0"

/// The version of the Swift libraries that this process has loaded, such as `6.3`. Foundation comes
/// with them, and its arithmetic differs between versions.
package let swiftVersion = "\(_SwiftStdlibVersion.current)".split(separator: ".").prefix(2).joined(
  separator: ".")
