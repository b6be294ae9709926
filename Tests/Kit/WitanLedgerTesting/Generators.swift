import Witan
import WitanDraw
import WitanLedger
import WitanLedgerSimulation
import WitanProofs
import WitanSimulation
@_exported import WitanTesting

// Signatures are Ed25519, for the network `Digest.zero`.

extension Generator where Value == Signer {
  public static var signers: Generator {
    Generator("signer") { draw in
      guard let key = Ed25519.SecretKey(seed: draw.choice(upTo: 999).encodedDigest.bytes) else {
        throw FormatError.invalid("key")
      }
      return Signer(key)
    }
  }
}

extension Generator where Value == ProofBlock {
  /// Signed blocks of one to four claims. An invalid block has one that Z3 refutes.
  public static func proofBlocks(valid isValid: Bool = true) -> Generator {
    Generator("proof block") { draw in
      let signer = try draw(Generator<Signer>.signers)
      let count = draw.integer(in: 1...4)
      let wrong = isValid ? nil : draw.integer(in: 0...count - 1)
      let claims = try (0..<count).map { index in
        let bound = draw.integer(in: 0...1_000_000)
        let script =
          "(declare-const x Int)(assert (< \(bound) x \(bound + (index == wrong ? 2 : 1))))"
        return try Claim("claim \(index)", script: Array(script.utf8), budget: 100_000)
      }
      return try ProofBlock(
        claims: claims, author: signer, previous: draw.next().encodedDigest,
        timestamp: Timestamp(draw.next()))
    }
  }
}

extension Generator where Value == StateTransition {
  /// Payments with correct roots and proofs. Without conservation, the receiver gets more or less than was paid.
  public static func transitions(conserving: Bool = true) -> Generator {
    Generator("transition") { draw in
      var genesis = LedgerGenesis()
      genesis.balances = try (0..<draw.integer(in: UInt64(2)...8)).map {
        (try PublicKey(decoding: $0.encodedDigest.bytes), 2_000)
      }
      let paid = draw.integer(in: UInt64(1)...1_000)
      let received = conserving ? paid : (paid + draw.integer(in: 1...1_999)) % 2_000
      let changes = try Swift.zip(
        draw.shuffled(genesis.balances), [2_000 - paid, 2_000 + received]
      ).map {
        owner, units in
        var account = WitanLedger.Account()
        account.balance = Amount(units)
        return StateMap.Change(
          StateKey.account(owner.key).row.key, try CBOR.encode(Record.account(account)))
      }
      return try StateTransition(
        height: 1, from: Ledger(genesis).state, changes: changes, chain: .zero)
    }
  }
}

extension Generator where Value == Ruling {
  /// Verification results of every kind.
  public static var rulings: Generator {
    Generator("ruling") { draw in
      let outcomes: [Ruling.Outcome] = [
        .proved, .refuted("x = 1"), .undecided(.overBudget), .rejected(.script("malformed")),
        .rejected(.timedOut),
      ]
      return Ruling(
        draw.pick(outcomes) ?? .proved, resources: draw.integer(in: 0...10_000_000),
        size: draw.integer(in: 1...10_000))
    }
  }
}

extension Generator where Value == PeerRecord {
  /// Signed addresses of machines in a simulated network.
  public static var peerRecords: Generator {
    Generator("peer record") { draw in
      SignedAddress(
        signedBy: try draw(Generator<Signer>.signers), network: .zero,
        address: ReplicaID(draw.integer(in: UInt32(0)...999)), sequence: draw.next())
    }
  }
}

extension Catalogue {
  /// A `ClaimLog` whose clients send the claims of a block. Each replica checks them with Z3.
  public static func proving(_ block: ProofBlock) -> Catalogue {
    Catalogue(applications: [SimulatedApplication("claims", ClaimLog(), commands: block.claims)])
  }
}
