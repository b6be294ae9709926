import WitanProgram

@main extension Bank: ApplicationProgram {
  init(owner: PublicKey) { self.init(administrator: owner) }

  static let hooks = ServiceHooks<Bank>(gauges: [
    .init("bank_supply", "All money.") { try $0[supply, default: 0] }
  ])
}
