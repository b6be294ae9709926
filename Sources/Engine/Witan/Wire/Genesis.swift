/// The initial configuration of a network, and the only thing that a light client has to trust.
///
/// All signatures cover its digest, so that a message that was signed for one network isn't valid
/// on another.
public struct Genesis: Hashable, Sendable, Canonical {
  /// The name of the network.
  public let name: String
  /// The members of the first epoch.
  public let members: Membership
  public let parameters: Parameters
  /// The name of the application that the network runs. Nodes, clients and recovery refuse any
  /// other.
  public let applicationName: String
  /// The root of the application's first state.
  public let applicationRoot: Digest
  /// Application data that all replicas must agree on, for example the version of a solver.
  public let applicationData: [UInt8]
  /// The minimum timestamp of the first block.
  public let timestamp: Timestamp
  /// The administrators' keys. A majority of them can make a ``NetworkChange``, and so can a quorum
  /// of members.
  public let administrators: [PublicKey]
  /// The only clients that are served, or nil if all are.
  public let clients: [PublicKey]?
  /// The first followers, in the order of their IDs. Followers verify and execute blocks, but have
  /// no voting power.
  public let followers: [Member]
  /// The digest of the network that this one continues after a ``Succession``, or nil if there is
  /// none. `inherited` describes the state that was taken over from that network.
  public private(set) var predecessor: Digest?
  private var inherited: CheckpointSummary?
  /// The digest of all fields above, which identifies the network.
  public private(set) var digest = Digest.zero

  /// Throws if no network can start with these values.
  public init(
    name: String, members: [Member], parameters: Parameters = Parameters(),
    applicationName: String = "", applicationRoot: Digest = .zero, applicationData: [UInt8] = [],
    timestamp: Timestamp = 0, administrators: [PublicKey] = [], clients: [PublicKey]? = nil,
    followers: [Member] = []
  ) throws(GenesisError) {
    let membership: Membership
    do { membership = try Membership(members) } catch { throw .membership(error) }
    if let error = parameters.validationError { throw error }
    for name in [name, applicationName] where name.utf8.count > 256 {
      throw .longName(name.utf8.count)
    }
    guard applicationData.count <= Bounds.genesisBytes else {
      throw .longApplicationData(applicationData.count)
    }
    guard administrators.count <= Bounds.administrators, clients?.count ?? 0 <= Bounds.clients,
      Set(administrators).count == administrators.count
    else { throw .keys }
    let nodes = members + followers
    guard followers.count <= Bounds.followers, followers.allSatisfy({ $0.power == 0 }),
      Set(nodes.map(\.id)).count == nodes.count, Set(nodes.map(\.key)).count == nodes.count
    else { throw .followers }
    self.followers = followers.sorted { $0.id < $1.id }
    self.administrators = administrators
    self.clients = clients
    self.name = name
    self.members = membership
    self.parameters = parameters
    self.applicationRoot = applicationRoot
    self.applicationName = applicationName
    self.applicationData = applicationData
    self.timestamp = timestamp
    digest = encodedDigest
  }

  /// Makes this the genesis of a successor, which continues `network` from `state`. The state must
  /// name the members of this genesis.
  mutating func succeed(_ network: Digest, from state: CheckpointSummary) {
    predecessor = network
    inherited = state
    digest = encodedDigest
  }

  /// The checkpoint with which a successor network begins, or nil if this network has no
  /// predecessor. Its certificate has no signatures: it is trusted as a part of the genesis.
  public var checkpoint: TrustedCheckpoint? {
    inherited.flatMap { state in
      let certificate = CheckpointCertificate(
        summary: state, epoch: state.epoch.previous,
        signatures: SignatureSet(seats: SeatSet(), signatures: []))
      return try? TrustedCheckpoint(certificate, members: members)
    }
  }

  /// Where the chain begins: the height and the digest that the first block follows, and the epoch
  /// of the first members. A successor network takes these from the state that it inherits.
  package var firstHeight: SequenceNumber { inherited?.sequence ?? 0 }
  package var firstParent: Digest { inherited?.lastBlock ?? digest }
  package var firstEpoch: Epoch { inherited?.epoch ?? 0 }

  public func encode(to writer: inout ByteWriter) {
    writer.write(ByteWriter.formatVersion)
    writer.write(bytes: Array(name.utf8))
    writer.write(members)
    writer.write(parameters)
    writer.write(bytes: Array(applicationName.utf8))
    writer.write(applicationRoot)
    writer.write(bytes: applicationData)
    writer.write(timestamp)
    writer.write(administrators)
    writer.write(clients != nil)
    if let clients { writer.write(clients) }
    writer.write(followers)
    writer.write(predecessor)
    if let inherited { writer.write(inherited) }
  }

  /// Throws if no network can start with these values.
  public init(from reader: inout ByteReader) throws(FormatError) {
    try reader.readVersion()
    let name = try Self.readName(from: &reader)
    let members = try Membership(from: &reader)
    // Accept only the membership that the public initialiser creates: all members have the same
    // credit for leading the first view, and the membership has no parameters of its own.
    guard members.credits.min() == Membership.creditLimit, members.parameters == nil else {
      throw .notCanonical("membership")
    }
    let parameters = try Parameters(from: &reader)
    let applicationName = try Self.readName(from: &reader)
    let root: Digest = try reader.readFixed()
    let applicationData = try reader.readBytes(
      "bytes of application data", limit: Bounds.genesisBytes)
    let timestamp = try Timestamp(from: &reader)
    let administrators: [PublicKey] = try reader.readArray(
      "administrators", limit: Bounds.administrators, minimumSize: 32)
    let clients: [PublicKey]? =
      try reader.readFlag("clients")
      ? reader.readArray("clients", limit: Bounds.clients, minimumSize: 32) : nil
    let followers: [Member] = try reader.readArray(
      "followers", limit: Bounds.followers, minimumSize: Member.encodedSize)
    do throws(GenesisError) {
      try self.init(
        name: name, members: members.members, parameters: parameters,
        applicationName: applicationName,
        applicationRoot: root, applicationData: applicationData, timestamp: timestamp,
        administrators: administrators, clients: clients, followers: followers)
    } catch { throw .impossible(error) }
    guard self.followers == followers else { throw .notCanonical("followers") }
    guard let network: Digest = try reader.readOptional("predecessor") else { return }
    succeed(network, from: try reader.read())
    guard let state = checkpoint?.certificate.summary, state.epoch > 0, state.sequence > 0 else {
      throw .invalid("genesis' state")
    }
  }

  private static func readName(from reader: inout ByteReader) throws(FormatError) -> String {
    let bytes = try reader.readBytes("bytes of a genesis' name", limit: 256)
    guard let name = String(validating: bytes, as: UTF8.self) else {
      throw .invalid("genesis' name")
    }
    return name
  }

  /// Throws unless the network runs the application with this name. Comparing the root of the first
  /// state isn't enough, because that root is the same for all applications that begin without
  /// data.
  package func expect(application name: String) throws(WrongApplicationError) {
    guard name == applicationName else {
      throw WrongApplicationError(expected: applicationName, given: name)
    }
  }
}

/// A host or a recovery was given an application other than the one that the genesis names.
package struct WrongApplicationError: Error, Hashable, CustomStringConvertible {
  /// The name in the genesis.
  package let expected: String
  package let given: String

  package var description: String {
    "the network runs the application \(expected.debugDescription), not \(given.debugDescription)"
  }
}

/// The reason why a genesis isn't valid.
public enum GenesisError: Error, Hashable, Sendable, CustomStringConvertible {
  case membership(MembershipError)
  case parameter(Rule)
  /// The name of the network or of its application exceeds 256 bytes.
  case longName(Int)
  /// The application data exceeds `Bounds.genesisBytes`.
  case longApplicationData(Int)
  /// There are too many administrators or clients, or an administrator is listed twice.
  case keys
  /// There are too many followers, or one has voting power, or another node's ID or key.
  case followers

  /// The name of a parameter whose value isn't valid.
  public enum Rule: Hashable, Sendable {
    case checkpointInterval, window, epochLength, blockRequestLimit, blockByteLimit
    case requestByteLimit, sessionLimit, sessionHorizon, viewTimeout, batchDelay
    case revision, budgets
  }

  public var description: String {
    switch self {
    case .membership(let error): error.description
    case .parameter(let rule): rule.description
    case .keys:
      "at most \(Bounds.administrators) different administrators and \(Bounds.clients) clients are allowed"
    case .followers:
      "each of at most \(Bounds.followers) followers needs its own ID and key, and no voting power"
    case .longName(let count): "the name has \(count) bytes; at most 256 are allowed"
    case .longApplicationData(let count):
      "the application's data has \(count) bytes; at most \(Bounds.genesisBytes) are allowed"
    }
  }
}

extension GenesisError.Rule: CustomStringConvertible {
  public var description: String {
    switch self {
    case .checkpointInterval: "checkpoint-interval must be from 1 to 65536 sequences"
    case .window: "window must be at least two checkpoint intervals and at most 65536"
    case .epochLength: "epoch-length must be a multiple of checkpoint-interval, or 0 for never"
    case .blockRequestLimit: "block-request-limit must be from 1 to 65536"
    case .blockByteLimit: "block-byte-limit must be from 1 to \(Bounds.blockBytes) bytes"
    case .requestByteLimit:
      "request-byte-limit must be from \(Request.probeFootprint) to block-byte-limit"
    case .budgets:
      "request-budget and block-budget must be from 4 to 1000000"
    case .sessionLimit: "session-limit must be at least 1"
    case .sessionHorizon: "session-horizon must be from window to 2^40 sequences"
    case .viewTimeout:
      "view-timeout must be at least minimum-view-timeout (itself above 0) and at most maximum-view-timeout, and that at most a day"
    case .revision: "revision and protocol-version must be at least 1"
    case .batchDelay: "batch-delay must be at most minimum-view-timeout"
    }
  }
}
