import Foundation
import Harness
import WitanDraw
import WitanText

/// Four members of etcd with a million keys, synced disks and TLS between them. Clients use gRPC to the leader
/// without TLS, which is its fastest interface. Old revisions aren't compacted.
final class Etcd {
  private let folder = FileManager.default.temporaryDirectory.appending(path: "etcd-\(UUID())")
  private let port = Int.random(in: 10_000...19_000)
  private var members: [Process] = []

  static func version() throws -> String {
    guard let line = try? output(of: "etcd", "--version").split(separator: "\n").first else {
      throw WitanError.environment("etcd isn't installed", remedy: "run .ci/setup --peers")
    }
    return line.replacing(" Version:", with: "") + ""
  }

  init() throws {
    try start()
    var filled = 0
    let fill = StoreLoad(callers: 32, bundle: 250, seconds: .infinity)
    _ = try run(fill, calls: StoreLoad.million / fill.bundle) { _ in
      defer { filled += 1 }
      return StoreLoad.key(filled)
    }
    // Large transactions enlarge a buffer that each later read copies.
    stop()
    try start()
    _ = try run(StoreLoad(callers: 1, seconds: 1))
  }

  deinit {
    stop()
    try? FileManager.default.removeItem(at: folder)
  }

  private func start() throws {
    let urls = (0..<4).map {
      ("http://127.0.0.1:\(port + $0)", "https://127.0.0.1:\(port + 4 + $0)")
    }
    let all = urls.enumerated().map { "m\($0)=\($1.1)" }.joined(separator: ",")
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    for (index, (client, peer)) in urls.enumerated() {
      let member = Process()
      (member.executableURL, member.currentDirectoryURL) = (URL(filePath: "/usr/bin/env"), folder)
      member.arguments = """
        etcd --name m\(index) --listen-client-urls \(client) --advertise-client-urls \(client)
        --listen-peer-urls \(peer) --initial-advertise-peer-urls \(peer) --initial-cluster \(all) --peer-auto-tls
        --max-txn-ops 256 --quota-backend-bytes \(8 << 30) --logger zap --log-level error
        """.split(whereSeparator: \.isWhitespace).map(String.init)
      member.standardError = FileHandle.nullDevice
      try member.run()
      members.append(member)
    }
  }

  /// Suspends all members, or lets them continue.
  func signal(_ number: Int32) { for member in members { kill(member.processIdentifier, number) } }

  private func stop() {
    signal(SIGCONT)
    while let member = members.popLast() {
      member.terminate()
      member.waitUntilExit()
    }
  }

  private func leaderPort() throws -> Int {
    for attempt in 0..<200 {
      let metrics = try? output(
        of: "curl", "--noproxy", "*", "--max-time", "5", "127.0.0.1:\(port + attempt % 4)/metrics")
      if metrics?.contains("\netcd_server_is_leader 1") == true { return port + attempt % 4 }
      Thread.sleep(forTimeInterval: 0.1)
    }
    throw WitanError.environment(
      "etcd has no leader, or curl is missing", remedy: "run .ci/setup --peers")
  }

  /// A field of a Protocol Buffers message that has a length.
  private static func field(_ number: UInt8, _ bytes: [UInt8]) -> [UInt8] {
    let length =
      bytes.count < 128
      ? [UInt8(bytes.count)] : [0x80 | UInt8(bytes.count & 127), UInt8(bytes.count >> 7)]
    return [number << 3 | 2] + length + bytes
  }

  private static func message(
    for load: StoreLoad, _ key: (inout Draw) -> [UInt8], _ draw: inout Draw
  ) -> [UInt8] {
    // A transaction can't write a key twice.
    var keys: Set<[UInt8]> = []
    while keys.count < load.bundle { keys.insert(key(&draw)) }
    let all = keys.map { field(1, $0) + (load.isRead ? [] : field(2, StoreLoad.value(&draw))) }
    guard load.bundle > 1 else { return all[0] }
    return all.flatMap { field(2, field(2, $0)) }
  }

  func run(_ load: StoreLoad) throws -> StoreLoad.Tally {
    try run(load, calls: .max, key: load.key)
  }

  func run(_ load: HTTPLoad) throws -> Double {
    try load.run(throughGatewayAt: "http://127.0.0.1:\(leaderPort())")
  }

  private func run(_ load: StoreLoad, calls limit: Int, key: (inout Draw) -> [UInt8]) throws
    -> StoreLoad.Tally
  {
    let port = try leaderPort()
    let method = load.isRead ? "Range" : load.bundle > 1 ? "Txn" : "Put"
    let connections = try (0..<(load.hasOwnKeys ? (load.callers + 63) / 64 : 1)).map { _ in
      try GRPCConnection(port: port, method: "/etcdserverpb.KV/\(method)")
    }
    var sockets = connections.map { pollfd(fd: $0.socket, events: Int16(POLLIN), revents: 0) }
    var (tally, draw, sent) = (StoreLoad.Tally(), Draw(seed: .random(in: 0 ... .max)), 0)
    let start = StoreLoad.now
    var isSending: Bool { sent < limit && StoreLoad.now < start + load.seconds }
    while isSending || tally.latencies.count < sent {
      while isSending, sent - tally.latencies.count < load.callers {
        connections[sent / 64 % connections.count].call(
          Self.message(for: load, key, &draw), start: StoreLoad.now)
        sent += 1
      }
      for connection in connections { try connection.flush() }
      poll(&sockets, nfds_t(sockets.count), 100)
      for (socket, connection) in zip(sockets, connections) where socket.revents != 0 {
        for call in try connection.receive() {
          let least = load.isRead ? 128 : 0
          try require(call.replyBytes > least, "a call to etcd failed")
          tally.record(since: call.start, until: start + load.seconds, of: load.seconds)
        }
      }
    }
    tally.perSecond = Double(sent * load.bundle) / (StoreLoad.now - start)
    return tally
  }
}

/// Runs a program from the PATH, and returns what it prints.
@discardableResult
func output(of words: String...) throws -> String { try output(of: words) }

func output(of words: [String]) throws -> String {
  let (process, pipe) = (Process(), Pipe())
  (process.executableURL, process.arguments) = (URL(filePath: "/usr/bin/env"), words)
  (process.standardOutput, process.standardError) = (pipe, FileHandle.nullDevice)
  try process.run()
  let text = String(decoding: pipe.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
  process.waitUntilExit()
  try require(process.terminationStatus == 0, "\(words[0]) failed")
  return text
}
