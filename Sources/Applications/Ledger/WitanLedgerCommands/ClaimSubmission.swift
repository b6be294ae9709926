import CWitanSystem
import Witan
import WitanLedger
import WitanLedgerNode
import WitanNode
import WitanProgram
import WitanProofs
import WitanText

/// `witan ledger prove`: pays deposits for claims, sends them in proof blocks, and waits until the
/// members have settled them.
struct ClaimSubmission {
  private struct Options: Sendable {
    var paths: [String] = []
    var isUnchecked = false
    var budget: UInt32?
    var search = ClaimSearch()
  }

  static let command: Command = .client(
    "prove", "have a network check claims, and pay its validators",
    discussion: [
      "The key needs tokens; with --cluster it is by default the owner's. Nothing is paid for a claim that fails on this machine, or that this key has sent before. After an interruption, run it again.",
      "It first searches for the assertions that each proof needs, and sends only those. If that fails, it sends the whole claim.",
      "For each block of claims it writes a receipt, such as block-5.receipt, which witan client verify checks. Exits with 1 unless all claims are proved.",
    ],
    options: Options(),
    parameters: [
      .operands(\.paths, .file, atLeastOne: true, "SMT-LIB files with claims"),
      .option(
        "budget", \.budget, .integer(1...UInt32.max),
        "the members' resource limit for claims that don't set their own, which determines the deposit; default: \(Claim.defaultBudget)"
      ),
      .option("search-time", \.search.time, .duration(), ClaimSearch.timeHelp),
      .option("search-with", \.search.program, .text("COMMAND"), ClaimSearch.programHelp),
      .flag(
        "unchecked", \.isUnchecked,
        "don't search or check on this machine first; a claim that the members refuse loses its deposit"
      ),
    ],
    examples: [
      Example("witan ledger --cluster net prove a.smt2", "proves a claim as the owner"),
      Example("witan ledger --cluster net prove *.smt2 --key me.key", "proves several claims"),
    ]
  ) { own, options, output in
    try options.expect(LedgerApplication.self)
    var submission = try ClaimSubmission(options, output)
    try submission.add(own)
    do {
      try submission.send()
      try submission.awaitSettlement()
    } catch {
      if submission.entries.contains(where: \.isPaid) {
        submission.report.show(output)
        output.note("run the same command again to continue; nothing is paid twice")
      }
      throw error
    }
    submission.report.show(output)
    return submission.report.isAllProved ? .success : .bad
  }

  /// The reason why a claim isn't proved.
  struct UnprovedClaimError: Error {
    var verdict = "rejected"
    let reason: String
  }

  /// A claim for the network, and how far it has come.
  struct Entry {
    let name: String
    let signed: SignedClaim
    var isPaid = false
    /// Whether the ledger had used the deposit before this command began.
    var wasSent = false
    var objection: UnprovedClaimError?
    var receipt: (block: SequenceNumber, file: String)?
    var settlement: (claim: SettledClaim, fee: Amount)?

    var operation: LedgerOperation { .prove(signed) }
  }

  private let options: ClientOptions
  private let output: Output
  private let client: ApplicationClient<Ledger.Rules>
  private let signer: Signer
  private let parameters: Parameters
  private let fees = Fees()
  private var entries: [Entry] = []
  /// The claims that have failed on this machine.
  private var unfit: [(name: String, objection: UnprovedClaimError)] = []

  private init(_ given: ClientOptions, _ output: Output) throws {
    let options = try given.signing()
    let client = try options.client(of: Ledger.Rules.self)
    self.options = options
    self.output = output
    self.client = client
    signer = Signer(try options.secret())
    parameters = try options.wait { try await client.governance().parameters }
  }

  private var report: SubmissionReport {
    SubmissionReport(entries: entries, unfit: unfit, fees: fees)
  }

  // MARK: Checking

  private mutating func add(_ own: Options) throws {
    let trial = try ClaimTrial(
      under: parameters, budget: own.budget, by: signer, chain: client.genesis.digest)
    let findings = try trial.results(
      of: own.paths, solvingAfter: own.isUnchecked ? nil : own.search, output)
    var names: [Digest: String] = [:]
    for (name, result) in findings {
      switch result {
      case .failure(let objection): unfit.append((name, objection))
      case .success(let signed):
        let theorem = signed.claim.theorem
        if let first = names[theorem] {
          output.note("\(name.quotedPath) is the same claim as \(first.quotedPath)")
        } else {
          names[theorem] = name
          entries.append(Entry(name: name, signed: signed))
        }
      }
    }
  }

  // MARK: Sending

  private mutating func send() throws {
    guard !entries.isEmpty else { return }
    let own = signer.publicKey
    try options.wait { [client] in try await client.requireAccount(of: own) }
    let keys = entries.map { StateKey.deposit(own, commitment: $0.operation.commitment(by: own)) }
    for (index, record) in try records(of: keys).enumerated() {
      entries[index].isPaid = record != nil
      entries[index].wasSent = record.deposit?.isUsed == true
    }
    // Claims that were sent before need only a receipt. The ledger refuses to record them again,
    // which would roll back new claims in the same request.
    let all = [true, false].flatMap { wasSent in
      batches(of: entries.indices.filter { entries[$0].wasSent == wasSent })
    }
    let progress = output.progress("sending claims")
    var done = 0
    for batch in all {
      progress.update(done, of: entries.count)
      try send(batch[...])
      done += batch.count
    }
  }

  /// Groups entries into requests that each fit into a block.
  private func batches(of indices: [Int]) -> [[Int]] {
    let overhead = Request.footprint(of: [])
    var batches: [[Int]] = []
    var room = (bytes: 0, budget: 0)
    for index in indices {
      let bytes = Request.footprint(of: [entries[index].operation.encoded]) - overhead
      let budget = Int(entries[index].signed.claim.budget)
      if bytes > room.bytes || budget > room.budget {
        batches.append([])
        room = (Int(parameters.requestByteLimit) - overhead, Int(ProofRules().blockBudget))
      }
      batches[batches.count - 1].append(index)
      room = (room.bytes - bytes, room.budget - budget)
    }
    return batches
  }

  /// A request succeeds or fails as a whole. After a refusal each half is sent by itself, so that
  /// only the claims that cause it fail.
  private mutating func send(_ batch: ArraySlice<Int>) throws {
    guard let objection = try pay(for: batch) ?? prove(batch) else { return }
    guard batch.count > 1 else { return entries[batch[batch.startIndex]].objection = objection }
    try send(batch.prefix(batch.count / 2))
    try send(batch.dropFirst(batch.count / 2))
  }

  private mutating func pay(for batch: ArraySlice<Int>) throws -> UnprovedClaimError? {
    let unpaid = batch.filter { !entries[$0].isPaid }
    guard !unpaid.isEmpty else { return nil }
    let ledger = try Ledger(LedgerGenesis())
    let deposits = unpaid.map { ledger.deposit(for: entries[$0].operation, by: signer.publicKey) }
    if let failure = try submit(deposits, withReceipt: false).failure {
      return UnprovedClaimError(failure)
    }
    for index in unpaid { entries[index].isPaid = true }
    return nil
  }

  private mutating func prove(_ batch: ArraySlice<Int>) throws -> UnprovedClaimError? {
    let (receipt, failure) = try submit(batch.map { entries[$0].operation }, withReceipt: true)
    // Any block with a claim proves it, even if the ledger knows the claim already.
    let areKnown = batch.count == 1 || batch.allSatisfy { entries[$0].wasSent }
    if let failure, failure as? LedgerError != .proved || !areKnown {
      return UnprovedClaimError(failure)
    }
    guard let receipt else { throw ClientError.unknown }
    let file = try save(receipt)
    for index in batch { entries[index].receipt = (receipt.sequence, file) }
    return nil
  }

  /// Returns a refusal by the members or the ledger, and throws any other error.
  private func submit(
    _ operations: [LedgerOperation], withReceipt: Bool
  ) throws -> (receipt: Receipt?, failure: (any Error)?) {
    try options.wait { [client] in
      let outcome: CallOutcome
      do {
        outcome = try await client.perform(.submit(operations, withReceipt: withReceipt))
      } catch let failure as ClientError {
        switch failure {
        case .refuted, .declined: return (nil, failure)
        default: throw failure
        }
      }
      do {
        _ = try outcome.values(or: LedgerError.self) as [Ledger.Rules.Reply]
        return (outcome.receipt, nil)
      } catch { return (outcome.receipt, error) }
    }
  }

  /// Writes a receipt to a new file. An existing one may be that of another network.
  private func save(_ receipt: Receipt) throws -> String {
    var file = "block-\(receipt.sequence).receipt"
    for number in 2... {
      guard witan_exists(file) else { break }
      file = "block-\(receipt.sequence)-\(number).receipt"
    }
    try TextFile.write(receipt.encoded, to: file)
    if receipt.lineage.reduce(0, { $0 + $1.encoded.count }) > 32 << 10 {
      output.note(
        "the receipt lists \(receipt.lineage.count) changes of members; with a recent checkpoint as --trust, it lists only the later ones"
      )
    }
    return file
  }

  // MARK: Settlement

  private mutating func awaitSettlement() throws {
    var open = entries.indices.filter { entries[$0].receipt != nil }
    let total = open.count
    let progress = output.progress("waiting for verdicts")
    // Members settle claims roughly in order, so one read at a time is enough to wait for all.
    while let last = open.last.map({ entries[$0].signed.claim.digest }) {
      progress.update(total - open.count, of: total)
      _ = try options.wait { [client] in try await client.wait(for: .claim(last)) { $0 != nil } }
      let digests = open.map { entries[$0].signed.claim.digest }
      let found = try records(of: digests.flatMap { [.claim($0), .proof($0)] })
      for (position, index) in open.enumerated() {
        guard case .claim(let settled)? = found[2 * position],
          case .proof(let proved)? = found[2 * position + 1]
        else { continue }
        // The key that sent a claim first pays for the solver's work.
        let work = proved.submitter == signer.publicKey ? settled.outcome.difficulty : 0
        let deposit = fees.deposit(for: [entries[index].signed.claim])
        entries[index].settlement = (settled, fees.cost(ofDifficulty: work, deposit: deposit))
      }
      open.removeAll { entries[$0].settlement != nil }
    }
  }

  private func records(of keys: [StateKey]) throws -> [Record?] {
    try options.wait { [client] in
      try await withThrowingTaskGroup(of: (Int, Record?).self) { group in
        for (index, key) in keys.enumerated() { group.addTask { (index, try await client[key]) } }
        var records = [Record?](repeating: nil, count: keys.count)
        for try await (index, record) in group { records[index] = record }
        return records
      }
    }
  }
}

extension ClaimSubmission.UnprovedClaimError {
  init(_ outcome: Ruling.Outcome) { self.init(verdict: outcome.word, reason: outcome.reason ?? "") }

  fileprivate init(_ failure: any Error) {
    switch failure as? ClientError {
    case .declined(reason: "")?: self.init(reason: "the members have declined it")
    case .refuted(let reason)?: self.init(verdict: "refuted", reason: "the members say: \(reason)")
    default: self.init(reason: "\(failure)")
    }
  }
}
