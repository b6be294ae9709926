import Witan
import WitanCrypto
import WitanNode
import WitanText

/// `witan client members`: prints the members of a network, or changes them.
struct MemberChange {
  private enum Change {
    case add(ReplicaID, PublicKey)
    case replace(ReplicaID, PublicKey)
    case remove(ReplicaID)
  }

  private let change: Change?

  /// `add 4=KEY`, `replace 2=KEY`, `remove 3`, or nothing.
  init(_ words: [String]) throws {
    guard let verb = words.first else {
      change = nil
      return
    }
    let parts = words.count == 2 ? words[1].split(separator: "=", maxSplits: 1) : []
    let id = parts.first.flatMap { UInt32($0) }.map { ReplicaID($0) }
    let key = parts.count == 2 ? try GenesisCommand.publicKey(String(parts[1])) : nil
    switch (verb, id, key) {
    case ("add", let id?, let key?): change = .add(id, key)
    case ("replace", let id?, let key?): change = .replace(id, key)
    case ("remove", let id?, nil): change = .remove(id)
    default:
      throw Diagnostic(
        "members \(words.joined(separator: " ")) isn't a change",
        remedy: "give members, add 4=KEY, replace 2=KEY or remove 3")
    }
  }

  func run(_ options: ClientCommand.Options, _ output: Output) throws -> ExitCode {
    let parameters = try options.network().genesis.parameters
    let client = try options.client()
    // The reply tells the client of later epochs.
    let requested = try ClientCommand.wait { try await Self.requestedMembers(client) }
    let members = client.members
    guard let change else {
      output.show(
        members.members.map {
          [
            Fact("replica", .count($0.id.rawValue), "replica", "\($0.id)"),
            Fact("power", .unsigned($0.power.rawValue), "voting power"),
            Fact("key", .string($0.key.hex), "key"),
          ]
        })
      return .success
    }
    guard parameters.epochLength > 0 else {
      throw Diagnostic(
        "the members of this network never change",
        remedy: "create its genesis with --epoch-length")
    }
    let next = try apply(change, to: requested ?? members)
    let operation = KeyValueStore.Operation.reconfigure(next)
    let done = try ClientCommand.wait { try await client.submit([operation.bytes]) }
    let epoch = parameters.epochLength
    let end = (done.sequence.rawValue + epoch - 1) / epoch * epoch
    output.show([
      Fact("members", .count(next.count), "members"),
      Fact("afterBlock", .unsigned(end), "after block"),
    ])
    return .success
  }

  /// The members after an earlier change, which may still wait for the end of its epoch. Nil if there
  /// was none, or the list doesn't fit into a reply.
  private static func requestedMembers(_ client: Client) async throws -> Membership? {
    do {
      let result = try await client.submit(KeyValueStore.Operation.nextMembers.bytes)
      guard case .reconfigure(let members)? = KeyValueStore.Operation(result) else { return nil }
      return try? Membership(members)
    } catch ClientFailure.resultTooLong { return nil }
  }

  private func apply(_ change: Change, to members: Membership) throws -> [Member] {
    var next = members.members
    switch change {
    case .add(let id, let key):
      guard members.seat(of: id) == nil else {
        throw Diagnostic("\(id) is a member already", remedy: "use replace to change its key")
      }
      next.append(Member(id: id, key: key))
    case .replace(let id, _), .remove(let id):
      guard let place = next.firstIndex(where: { $0.id == id }) else {
        throw Diagnostic("\(id) isn't a member", remedy: "see witan client members")
      }
      let old = next.remove(at: place)
      if case .replace(_, let key) = change {
        next.insert(Member(id: id, key: key, power: old.power), at: place)
      }
    }
    do { return try Membership(next).members } catch {
      throw Diagnostic("these members can't form an epoch: \(error)", remedy: "change others")
    }
  }
}
