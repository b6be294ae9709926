import Witan
import WitanNode
import WitanProofs
import WitanText

extension ValueKind where Value == Address {
  /// `127.0.0.1:7600`
  package static let address = ValueKind(
    placeholder: "ADDRESS",
    parse: { (text) throws(WitanError) in
      do throws(WitanError) { return try Address(text) } catch {
        throw WitanError("is not an address", remedy: error.remedy)
      }
    },
    format: \.description)
}

/// A replica with its address.
package struct Peer: Hashable, Sendable {
  package let replica: ReplicaID
  package let address: Address
}

extension [Peer] {
  var addresses: [ReplicaID: Address] {
    Dictionary(map { ($0.replica, $0.address) }) { _, last in last }
  }
}

extension ValueKind where Value == Peer {
  /// `0=127.0.0.1:7600`
  static let peer = ValueKind(
    placeholder: "PEER",
    parse: { (text) throws(WitanError) in
      let parts = text.split(separator: "=", maxSplits: 1)
      guard parts.count == 2, let id = UInt32(parts[0]) else {
        throw WitanError(
          "is not a replica with its address",
          remedy: "give the replica's number and its address, like 0=127.0.0.1:7600")
      }
      return Peer(
        replica: ReplicaID(id), address: try ValueKind<Address>.address.parse(String(parts[1])))
    },
    format: { "\($0.replica.rawValue)=\($0.address)" })
}

extension ValueKind where Value == [Peer] {
  package static let peers: ValueKind = .list(
    of: .peer, count: 1...4_096, example: "0=127.0.0.1:7600,1=127.0.0.1:7601")
}

extension ValueKind where Value == [ListedClient] {
  static let listedClients: ValueKind = .list(
    of: ValueKind<ListedClient>(
      placeholder: "CLIENT", parse: { (text) throws(WitanError) in try ListedClient(text) },
      format: \.description), count: 1...4_096, example: "127.0.0.1,10.0.0.0/24")
}

extension KeyFile {
  /// Reads the key file that an option names.
  static func read(_ path: String, of option: String = "--key", remedy: String) throws
    -> Ed25519.SecretKey
  {
    do { return try read(from: path) } catch {
      throw WitanError("\(option): \(error)", remedy: remedy)
    }
  }
}

extension Genesis {
  /// Reads a genesis that `witan network create` wrote.
  package init(file path: String) throws {
    do {
      try self.init(decoding: TextFile.readBytes(path, limit: 1 << 24))
    } catch let error as FormatError {
      throw WitanError(
        "it isn't a genesis: \(error)", remedy: "create one with witan network create", in: path)
    }
  }
}

extension TrustedCheckpoint {
  /// Reads a file of `witan client checkpoint`.
  package init(file: String) throws {
    do { try self.init(decoding: TextFile.readBytes(file, limit: 1 << 24)) } catch let error
      as FormatError
    {
      throw WitanError(
        "it isn't a checkpoint: \(error)", remedy: "give a file of witan client checkpoint",
        in: file
      )
    }
  }
}

extension ValueKind where Value == [String] {
  package static var keys: ValueKind {
    .list(of: .text("KEY"), count: 1...4_096, example: "a.key,b.key")
  }
}

extension Parameters {
  /// A value for one of the ``fields``.
  package struct Setting: Sendable {
    let field: Field
    let value: UInt64
  }

  package mutating func apply(_ settings: [Setting]) {
    for setting in settings { _ = setting.field.set(&self, setting.value) }
  }
}

extension Parameters.Field {
  func text(_ value: UInt64) -> String {
    switch unit {
    case .count: "\(value)"
    case .bytes: ValueKind<UInt64>.size().format(value)
    case .microseconds: "\(Micros(value))"
    }
  }
}

extension ValueKind where Value == Parameters.Setting {
  /// `view-timeout=3s`
  package static let setting = ValueKind(
    placeholder: "NAME=VALUE",
    parse: { (text) throws(WitanError) in
      let parts = text.split(separator: "=").map(String.init)
      let names = Parameters.fields.map(\.name)
      guard parts.count == 2, let field = Parameters.fields.first(where: { $0.name == parts[0] })
      else {
        throw WitanError(
          "is not a parameter with a value",
          remedy: "give one like window=256; there are \(names.listed(by: "and"))")
      }
      let value: UInt64 =
        switch field.unit {
        case .count: try ValueKind<UInt64>.integer(0...(1 << 40)).parse(parts[1])
        case .bytes: try ValueKind<UInt64>.size().parse(parts[1])
        case .microseconds: try ValueKind<Micros>.duration().parse(parts[1]).rawValue
        }
      var trial = Parameters()
      guard field.set(&trial, value) else {
        throw WitanError("is too large", remedy: "give less than 2^32")
      }
      return Parameters.Setting(field: field, value: value)
    },
    format: { "\($0.field.name)=\($0.field.text($0.value))" })
}

extension PublicKey {
  /// Parses a public key, or reads the key file with this name.
  package init(argument text: String, of option: String = "--keys") throws {
    self =
      try PublicKey(hex: String(text.trimmingPrefix("0x")))
      ?? KeyFile.read(text, of: option, remedy: "give a public key or a key file").publicKey
  }
}
