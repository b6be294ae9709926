import Foundation
import Testing
import Witan
import WitanCrypto
import WitanPropertyKit

@testable import WitanClient
@testable import WitanNode
@testable import WitanSystem

/// Key files are private, durable and checked.
struct KeyFileTests: ~Copyable {
  let folder: String
  let secret: Ed25519.SecretKey

  var path: String { "\(folder)/replica.key" }

  init() throws {
    folder = FileManager.default.temporaryDirectory.path + "/witan-key-\(UUID().uuidString)"
    try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
    secret = try #require(Ed25519.SecretKey(seed: (1...32).map { UInt8($0) }))
  }

  deinit { try? FileManager.default.removeItem(atPath: folder) }

  private func mode(of path: String) -> mode_t {
    var status = stat()
    #expect(lstat(path, &status) == 0)
    return status.st_mode & 0o7777
  }

  /// Writes any text instead of a key file.
  private func place(_ text: String, mode: mode_t = 0o600) throws {
    try Data(text.utf8).write(to: URL(fileURLWithPath: path))
    #expect(chmod(path, mode) == 0)
  }

  private func failure() -> KeyFile.KeyFileError? {
    #expect(throws: KeyFile.KeyFileError.self) { try KeyFile.read(from: path) }
  }

  // MARK: - Writing

  @Test("A written key can be read")
  func roundTrip() throws {
    try KeyFile.write(secret, to: path)
    let read = try KeyFile.read(from: path)
    #expect(read.seed == secret.seed)
    #expect(read.publicKey == secret.publicKey)
  }

  @Test("Key files have mode 0600 for any umask", .urgent)
  func fileMode() async {
    // The umask belongs to the process, so the test needs its own.
    await #expect(processExitsWith: .success) {
      let files = try KeyFileTests()
      let earlier = umask(0)
      defer { umask(earlier) }
      for mask in [0o000, 0o022, 0o277, 0o777] as [mode_t] {
        umask(mask)
        let path = "\(files.path)-\(mask)"
        try KeyFile.write(files.secret, to: path)
        #expect(files.mode(of: path) == 0o600)
      }
    }
  }

  @Test("The file format doesn't change")
  func golden() throws {
    try KeyFile.write(secret, to: path)
    let text = try String(contentsOfFile: path, encoding: .utf8)
    #expect(
      text == """
        witan-key 1
        public 79b5562e8fe654f94078b112e8a98ba7901f853ae695bed7e0e3910bad049664
        seed 0102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f20
        checksum e6dee04a849359179a596af4531f89dfda9dd5b48023aaddc8e31a98da1be0c9

        """)
    #expect(text.utf8.count == KeyFile.byteCount)
  }

  @Test("Existing files are never overwritten")
  func neverOverwritten() throws {
    try place("precious")
    #expect(throws: KeyFile.KeyFileError.exists(path: path)) { try KeyFile.write(secret, to: path) }
    #expect(try String(contentsOfFile: path, encoding: .utf8) == "precious")
  }

  @Test("Symbolic links aren't followed when writing")
  func symbolicLink() throws {
    let target = "\(folder)/elsewhere"
    #expect(symlink(target, path) == 0)
    #expect(throws: KeyFile.KeyFileError.exists(path: path)) { try KeyFile.write(secret, to: path) }
    #expect(!FileManager.default.fileExists(atPath: target))
  }

  @Test("A missing folder is reported")
  func noFolder() {
    let path = "\(folder)/keys/replica.key"
    #expect(throws: KeyFile.KeyFileError.system("create", path: path, code: ENOENT)) {
      try KeyFile.write(secret, to: path)
    }
  }

  #if os(Linux)
    @Test("A failed write leaves no file", .urgent)
    func failingWrite() async {
      // A file size limit makes the write fail like a full disk. It belongs to the process as well.
      await #expect(processExitsWith: .success) {
        let files = try KeyFileTests()
        signal(SIGXFSZ, SIG_IGN)
        let resource = __rlimit_resource_t(RLIMIT_FSIZE.rawValue)
        var limit = rlimit()
        #expect(getrlimit(resource, &limit) == 0)
        let earlier = limit.rlim_cur
        limit.rlim_cur = 100
        #expect(setrlimit(resource, &limit) == 0)
        #expect(throws: KeyFile.KeyFileError.system("write", path: files.path, code: EFBIG)) {
          try KeyFile.write(files.secret, to: files.path)
        }
        #expect(!FileManager.default.fileExists(atPath: files.path))
        // Coverage data is written at exit.
        limit.rlim_cur = earlier
        #expect(setrlimit(resource, &limit) == 0)
      }
    }
  #endif

  // MARK: - Reading

  @Test(
    "Files that other users can access are refused",
    arguments: [0o644, 0o604, 0o620, 0o602, 0o610, 0o601, 0o666, 0o777, 0o660])
  func exposed(mode: Int) throws {
    try KeyFile.write(secret, to: path)
    #expect(chmod(path, mode_t(mode)) == 0)
    #expect(failure() == .exposed(path: path, mode: UInt32(mode)))
    for accepted: mode_t in [0o600, 0o640, 0o440] {
      #expect(chmod(path, accepted) == 0)
      #expect(try KeyFile.read(from: path).seed == secret.seed)
    }
  }

  @Test("A private file is accepted, also through a link")
  func ownersOnly() throws {
    try KeyFile.write(secret, to: path)
    #expect(chmod(path, 0o400) == 0)
    let link = "\(folder)/link"
    #expect(symlink(path, link) == 0)
    #expect(try KeyFile.read(from: link).seed == secret.seed)
  }

  @Test("Folders, pipes and devices are refused without blocking")
  func notRegular() throws {
    #expect(throws: KeyFile.KeyFileError.notRegular(path: folder)) {
      try KeyFile.read(from: folder)
    }
    #expect(mkfifo(path, 0o600) == 0)
    #expect(failure() == .notRegular(path: path))
    #expect(throws: KeyFile.KeyFileError.notRegular(path: "/dev/zero")) {
      try KeyFile.read(from: "/dev/zero")
    }
  }

  @Test("A missing file is reported")
  func missing() {
    #expect(failure() == .system("open", path: path, code: ENOENT))
  }

  @Test("Files of another length are refused")
  func lengths() throws {
    let text = KeyFile.text(of: secret)
    for count in 0..<text.utf8.count {
      try place(String(text.prefix(count)))
      switch count {
      case ..<10: #expect(failure() == .notAKey(path: path))
      case ..<12: #expect(failure() == .otherVersion(path: path))
      default: #expect(failure() == .wrongLength(path: path, found: count))
      }
    }
    try place(text + "\n")
    #expect(failure() == .wrongLength(path: path, found: KeyFile.byteCount + 1))
    try place(text + String(repeating: "x", count: 10_000))
    #expect(failure() == .wrongLength(path: path, found: 4096))
  }

  @Test("A file with any flipped bit is refused")
  func everyBit() throws {
    let bytes = Array(KeyFile.text(of: secret).utf8)
    for bit in 0..<(8 * bytes.count) {
      var changed = bytes
      changed[bit / 8] ^= 1 << (bit % 8)
      #expect(throws: KeyFile.KeyFileError.self) { try KeyFile.parse(changed, at: path) }
    }
  }

  @Test("A public key that doesn't belong to the seed is refused")
  func mismatched() throws {
    let other = try #require(Ed25519.SecretKey(seed: [UInt8](repeating: 9, count: 32)))
    let mixed =
      "witan-key 1\npublic \(other.publicKey)\nseed \(Hex.encode(secret.seed))\n"
    try place(mixed + "checksum \(SHA256.hash(Array(mixed.utf8)))\n")
    #expect(failure() == .mismatched(path: path))
  }

  @Test("Other versions, other files and wrong lines are distinguished")
  func otherFiles() throws {
    let text = KeyFile.text(of: secret)
    try place(text.replacingOccurrences(of: "witan-key 1", with: "witan-key 2"))
    #expect(failure() == .otherVersion(path: path))
    try place("-----BEGIN PRIVATE KEY-----\n")
    #expect(failure() == .notAKey(path: path))
    try place(text.replacingOccurrences(of: "seed ", with: "need "))
    #expect(failure() == .wrongLine(path: path, line: 3, name: "seed"))
    try place(text.replacingOccurrences(of: "79b5", with: "79z5"))
    #expect(failure() == .wrongLine(path: path, line: 2, name: "public"))
    try place(text.replacingOccurrences(of: "0102", with: "0201"))
    #expect(failure() == .damaged(path: path))
    try place(String(repeating: "\n", count: KeyFile.byteCount))
    #expect(failure() == .notAKey(path: path))
  }

  // MARK: - Messages

  @Test("Errors name the problem, the file and the remedy")
  func messages() {
    let failures: [KeyFile.KeyFileError] = [
      .exposed(path: "key.pem", mode: 0o644), .exposed(path: "my key's", mode: 0o666),
      .exposed(path: "-k", mode: 0o601), .exposed(path: "k", mode: 0o602), .exists(path: "k"),
      .notRegular(path: "k"), .notAKey(path: "k"), .otherVersion(path: "k"),
      .wrongLength(path: "k", found: 1), .wrongLength(path: "k", found: 4096),
      .wrongLine(path: "k", line: 3, name: "seed"), .damaged(path: "k"), .mismatched(path: "k"),
      .system("create", path: "a/k", code: ENOENT), .system("open", path: "k", code: ENOENT),
      .system("open", path: "k", code: EACCES), .system("write", path: "k", code: ENOSPC),
      .system("sync", path: "k", code: EIO),
    ]
    let messages = """
      key.pem can be read by others (mode 0644); run chmod 600 key.pem
      my key's can be read and changed by others (mode 0666); run chmod 600 'my key'\\''s'
      -k can be executed by others (mode 0601); run chmod 600 ./-k
      k can be changed by others (mode 0602); run chmod 600 k
      k already exists and a key is never overwritten; choose another name, or move it away
      k isn't a regular file; give the path of a key file
      k isn't a key file: its first line should be "witan-key 1"; make one with witan keygen
      k is a key file of another version: its first line should be "witan-key 1"; \
      use the witan that wrote it
      k has 1 byte where a key file has 228; restore it from a copy
      k has 4096 bytes or more where a key file has 228; restore it from a copy
      k, line 3: should be "seed", a space and 64 hexadecimal digits; restore it from a copy
      k is damaged: its checksum isn't that of its contents; restore it from a copy
      k holds a seed and a public key that don't belong together; restore it from a copy
      can't create a/k: No such file or directory; create its folder first
      can't open k: No such file or directory; make one with witan keygen --out k
      can't open k: Permission denied; run as the user whose key it is
      can't write k: No space left on device; free some space on its disk
      can't sync k: Input/output error
      """
    for (failure, message) in zip(failures, messages.split(separator: "\n")) {
      #expect("\(failure)" == message)
    }
  }

  @Test("Errors never contain the secret")
  func secrecy() throws {
    let text = KeyFile.text(of: secret)
    let seed = Hex.encode(secret.seed)
    for (old, new) in [("0102", "0201"), ("0102", "01z2"), ("witan-key 1", "witan-key 2")] {
      try place(text.replacingOccurrences(of: old, with: new))
      let shown = "\(try #require(failure()))"
      #expect(!shown.contains(seed.dropFirst(8)))
    }
  }
}
