import CWitanSystem
import Witan
import WitanFoundation

/// A secret key in a file that only its owner can read.
///
/// ```
/// witan-key 1
/// public d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a
/// seed 9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60
/// checksum 0e4d3ea517c886253954abc261dbe0cff7337026ff6757799ef97bbbeeac6d92
/// ```
///
/// The checksum is the SHA-256 of the lines above it. It detects truncated and damaged files before
/// a replica signs with a wrong key.
public enum KeyFile {
  /// Writes a key to a new file with mode 0600, and syncs it to the disk.
  ///
  /// Existing files are never overwritten, not even through a symbolic link: a lost key is a lost
  /// replica.
  public static func write(_ secret: Ed25519.SecretKey, to path: String) throws(KeyFileError) {
    let file = witan_open(
      path, WITAN_O_WRONLY | WITAN_O_CREAT | WITAN_O_EXCL | WITAN_O_NOFOLLOW, 0o600)
    guard file >= 0 else {
      throw witan_errno() == WITAN_EEXIST
        ? .exists(path: path) : .system("create", path: path, code: witan_errno())
    }
    do throws(KeyFileError) {
      // The umask restricts the mode given to `open`, but not this one.
      guard witan_fchmod(file, 0o600) == 0 else {
        throw .system("protect", path: path, code: witan_errno())
      }
      try write(Array(text(of: secret).utf8), to: file, at: path)
      guard witan_fsync(file) == 0 else { throw .system("sync", path: path, code: witan_errno()) }
    } catch {
      // Remove the incomplete file, so that the next attempt doesn't fail.
      witan_close(file)
      witan_unlink(path)
      throw error
    }
    guard witan_close(file) == 0 else { throw .system("close", path: path, code: witan_errno()) }
    if let code = Descriptor.syncFolder(containing: path) {
      throw .system("sync the folder of", path: path, code: code)
    }
  }

  /// Reads a key. Refuses a file that other users can access, except that its group may read it:
  /// Kubernetes mounts secrets in that way.
  public static func read(from path: String) throws(KeyFileError) -> Ed25519.SecretKey {
    // Non-blocking, so that pipes and devices are refused instead of waited for.
    let file = witan_open(path, WITAN_O_RDONLY | WITAN_O_NONBLOCK, 0)
    guard file >= 0 else { throw .system("open", path: path, code: witan_errno()) }
    defer { witan_close(file) }
    // Examine the open file: the path may refer to another one by now.
    let status = witan_fstat(file)
    guard status.exists else { throw .system("examine", path: path, code: witan_errno()) }
    guard status.isRegular else { throw .notRegular(path: path) }
    guard status.mode & 0o037 == 0 else {
      throw .exposed(path: path, mode: status.mode)
    }
    let bytes = try contents(of: file, at: path)
    return try parse(bytes, at: path)
  }

  private static func write(_ bytes: [UInt8], to file: Int32, at path: String) throws(KeyFileError)
  {
    let written = transfer(bytes.count) { offset in
      bytes[offset...].withUnsafeBytes { witan_write(file, $0.baseAddress, $0.count) }
    }
    guard written == bytes.count else {
      throw .system("write", path: path, code: written == nil ? witan_errno() : WITAN_EIO)
    }
  }

  /// The first 4 KiB, which is more than a valid file has.
  private static func contents(of file: Int32, at path: String) throws(KeyFileError) -> [UInt8] {
    var bytes = [UInt8](repeating: 0, count: 4096)
    let count = transfer(bytes.count) { offset in
      bytes[offset...].withUnsafeMutableBytes { witan_read(file, $0.baseAddress, $0.count) }
    }
    guard let count else { throw .system("read", path: path, code: witan_errno()) }
    return Array(bytes[..<count])
  }
}

extension KeyFile.KeyFileError: DescribedError {}
