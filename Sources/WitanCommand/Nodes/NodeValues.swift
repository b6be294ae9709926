import Witan
import WitanNode
import WitanText

extension ValueKind where Value == Address {
  /// `127.0.0.1:7600`
  static var address: ValueKind {
    ValueKind(
      placeholder: "ADDRESS",
      parse: { (text) throws(Diagnostic) in
        do throws(Diagnostic) { return try Address(text) } catch {
          throw Diagnostic("is not an address", remedy: error.remedy)
        }
      },
      format: \.description)
  }
}

/// A replica with its address.
struct Peer: Hashable, Sendable {
  let replica: ReplicaID
  let address: Address
}

extension ValueKind where Value == Peer {
  /// `0=127.0.0.1:7600`
  static var peer: ValueKind {
    ValueKind(
      placeholder: "PEER",
      parse: { (text) throws(Diagnostic) in
        let parts = text.split(separator: "=", maxSplits: 1)
        guard parts.count == 2, let id = UInt32(parts[0]) else {
          throw Diagnostic(
            "is not a replica with its address",
            remedy: "give the replica's number and its address, like 0=127.0.0.1:7600")
        }
        return Peer(
          replica: ReplicaID(id), address: try ValueKind<Address>.address.parse(String(parts[1])))
      },
      format: { "\($0.replica.rawValue)=\($0.address)" })
  }
}

extension ValueKind where Value == [Peer] {
  static var peers: ValueKind {
    .list(of: .peer, count: 1...4_096, example: "0=127.0.0.1:7600,1=127.0.0.1:7601")
  }
}

extension Genesis {
  /// Reads a genesis that `witan network create` wrote.
  init(file path: String) throws {
    do {
      try self.init(decoding: TextFile.readBytes(path, limit: 1 << 24))
    } catch let error as Malformed {
      throw Diagnostic(
        "it isn't a genesis: \(error)", remedy: "create one with witan network create", in: path)
    }
  }
}

extension TrustedCheckpoint {
  /// Reads a file of `witan client checkpoint`.
  init(file: String) throws {
    do { try self.init(decoding: TextFile.readBytes(file, limit: 1 << 24)) } catch let error
      as Malformed
    {
      throw Diagnostic(
        "it isn't a checkpoint: \(error)", remedy: "give a file of witan client checkpoint",
        in: file
      )
    }
  }
}
