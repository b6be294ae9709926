import WitanClient

// Correct applications in which a client chooses how much work a call does.

/// Its subtraction relies on the read before it.
struct Payroll: ReplicatedApplication {
  static let balances = Table<PublicKey, UInt64>("balances")
  static let settings = Settings(name: "payroll", tables: [balances])
  struct Payment: Codable { let to: PublicKey, amount: UInt64 }
  enum CommandError: String, Codable, Error { case insufficient }
  typealias Failure = CommandError
  let founder: PublicKey

  func start(in tx: inout Transaction) throws { try tx.set(Self.balances[founder], to: 20) }

  func apply(_ payments: [Payment], in tx: inout Transaction) throws -> Done {
    for payment in payments {
      guard try tx[Self.balances[tx.sender], default: 0] >= payment.amount else {
        throw CommandError.insufficient
      }
      try tx.update(Self.balances[tx.sender], default: 0) { $0 -= payment.amount }
      try tx.update(Self.balances[payment.to], default: 0) { $0 += payment.amount }
    }
    return Done()
  }
}

/// Its query counts the tickets that are no longer open.
struct Tickets: ReplicatedApplication {
  static let open = Table<UInt64, Bool>("open")
  static let issued = Row<UInt64>("issued")
  static let settings = Settings(name: "tickets", tables: [open, issued])
  enum Command: Codable { case issue, close(id: UInt64) }
  enum Query: Codable { case closed }

  func apply(_ command: Command, in tx: inout Transaction) throws -> Done {
    switch command {
    case .issue:
      let id = try tx[Self.issued, default: 0]
      try tx.set(Self.open[id], to: true)
      try tx.set(Self.issued, to: id + 1)
    case .close(let id): try tx.delete(Self.open[id])
    }
    return Done()
  }

  func answer(_ query: Query, for reader: PublicKey, in state: Snapshot) throws -> UInt64 {
    let open = try UInt64(state[Self.open.all].count { $0.value })
    return try state[Self.issued, default: 0] - open
  }
}

/// A queue. Each command touches at most 100 rows.
struct Jobs: ReplicatedApplication {
  static let jobs = Table<UInt32, Bool>("jobs")
  static let settings = Settings(name: "jobs", tables: [jobs])
  enum Command: Codable { case add(id: UInt32), cancel(ids: [UInt32]), take }

  func apply(_ command: Command, in tx: inout Transaction) throws -> UInt32? {
    switch command {
    case .add(let id): try tx.set(Self.jobs[id], to: true)
    case .cancel(let ids): for id in ids.prefix(100) { try tx.delete(Self.jobs[id]) }
    case .take:
      for (id, _) in try tx[Self.jobs.all, limit: 1] {
        try tx.delete(Self.jobs[id])
        return id
      }
    }
    return nil
  }
}

/// One alarm releases all bids of a lot. A deposit is at least the sum of its owner's bids.
struct Auction: ReplicatedApplication {
  enum Command: Codable { case open(lot: UInt8, seconds: UInt8), bid(lot: UInt8, amount: UInt16) }
  enum CommandError: String, Codable, Error { case invalid }
  typealias Failure = CommandError
  struct Bid: Codable { let bidder: PublicKey, amount: UInt16 }

  static let lots = Table<UInt8, UInt64>("lots", .public)  // the number of bids
  static let bids = Table<Pair<UInt8, UInt64>, Bid>("bids")
  static let held = Table<PublicKey, UInt64>("held", .public)
  static let prices = Table<UInt8, UInt16>("prices", .public)
  static let settings = Settings(name: "auction", tables: [lots, bids, held, prices])

  func apply(_ command: Command, in tx: inout Transaction) throws -> Done {
    switch command {
    case .open(let lot, let seconds):
      guard try tx[Self.lots[lot]] == nil else { throw CommandError.invalid }
      try tx.set(Self.lots[lot], to: 0)
      try tx.wake(at: tx.now + .seconds(seconds), with: lot)
    case .bid(let lot, let amount):
      guard let count = try tx[Self.lots[lot]], amount > 0 else { throw CommandError.invalid }
      try tx.set(Self.lots[lot], to: count + 1)
      try tx.set(Self.bids[Pair(lot, count)], to: Bid(bidder: tx.sender, amount: amount))
      try tx.update(Self.held[tx.sender], default: 0) { $0 += UInt64(amount) }
    }
    return Done()
  }

  func wake(_ lot: UInt8, in tx: inout Transaction) throws {
    let all = try tx[Self.bids[first: lot], limit: .max]
    for (key, bid) in all {
      try tx.update(Self.held[bid.bidder], default: 0) { $0 -= UInt64(bid.amount) }
      try tx.delete(Self.bids[key])
    }
    try tx.set(Self.prices[lot], to: all.map(\.value.amount).max())
    try tx.delete(Self.lots[lot])
  }
}

/// Its loop ends only because its writes take effect.
struct Tally: ReplicatedApplication {
  static let count = Row<Int>("count", .public)
  static let settings = Settings(name: "tally", tables: [count])

  func apply(_ goal: Int, in tx: inout Transaction) throws -> Done {
    while try tx[Self.count, default: 0] < goal {
      try tx.update(Self.count, default: 0) { $0 += 1 }
    }
    return Done()
  }
}
