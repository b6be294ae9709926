import Witan

/// The reason why an operation was refused. Raw values are part of the receipt format.
public enum LedgerError: UInt8, Error, Codable, CaseIterable, CustomStringConvertible {
  case malformed = 1
  case insufficient = 2
  case overflow = 3
  case wrongNonce = 4
  case doubleSpend = 5
  case nothing = 6
  case unknownValidator = 7
  case notOwner = 8
  case taken = 9
  case crowded = 10
  case notDue = 11
  case badSignature = 12
  case notMember = 13
  case counted = 14
  case settled = 16
  case noOffence = 18
  case punished = 19
  case badRing = 20
  case unknownRing = 21
  case acted = 22
  case attributed = 23
  case unbalanced = 24
  case unreadable = 25
  case noNetwork = 26
  case proved = 27
  case spent = 28
  case noDeposit = 29
  case depositUsed = 30
  case unproved = 31
  case notAuthor = 32
  case early = 33
  case wrongRollCall = 34
  case suspended = 35

  public var description: String {
    switch self {
    case .malformed: "the operation is malformed"
    case .insufficient: "insufficient funds"
    case .overflow: "the amount exceeds the maximum supply"
    case .wrongNonce: "the nonce isn't the account's next one"
    case .doubleSpend: "the block contains two different operations with this nonce"
    case .nothing: "the amount must be above zero"
    case .unknownValidator: "the validator doesn't exist"
    case .notOwner: "only the validator's owner can do this"
    case .taken: "the name or key belongs to another validator"
    case .crowded: "the limit is reached"
    case .notDue: "the stake can't be withdrawn yet"
    case .badSignature: "a signature is invalid"
    case .notMember: "the signer isn't a member, or has less than the minimum stake"
    case .counted: "a validator's verdict is included twice"
    case .settled: "the claim is already settled"
    case .noOffence: "the evidence proves no offence"
    case .punished: "the offence was already punished"
    case .badRing: "a ring must have 3 to 100 different keys in ascending order"
    case .unknownRing: "the ring isn't registered"
    case .acted: "this member has already acted in the ring"
    case .attributed: "the theorem is already attributed"
    case .unbalanced: "the total value would change"
    case .unreadable: "the state can't be read"
    case .proved: "the claim is already proved"
    case .spent: "an item of the claim is already spent"
    case .noDeposit: "the operation needs a deposit that covers the budgets of its claims"
    case .depositUsed: "the deposit's operation has already run"
    case .unproved: "the claim or theorem isn't recorded as proved"
    case .notAuthor: "only the theorem's author can do this"
    case .wrongRollCall: "the roll call hasn't begun, or is answered already"
    case .suspended:
      "the validator is suspended until the next term, or was removed by an approved change"
    case .early: "the evidence is about an epoch that hasn't begun"
    case .noNetwork: "the ledger has no network for which to verify signatures"
    }
  }
}

/// The result of a request.
public enum LedgerReceipt: Hashable, Sendable {
  /// All operations were executed.
  case done
  /// No operation was executed, because this one was refused.
  case refused(LedgerError, operation: Int)

  /// Decodes a reply; nil if it is malformed.
  public init?(_ bytes: [UInt8]) {
    guard let results = try? CallResult.all(in: bytes), let last = results.last else { return nil }
    do {
      _ = try last.get(or: LedgerError.self) as Done
      self = .done
    } catch { self = .refused(LedgerError(error), operation: results.count - 1) }
  }
}

extension LedgerError {
  init(_ error: any Error) {
    self = error as? Self ?? (error as? AbortError == .malformed ? .malformed : .unreadable)
  }
}
