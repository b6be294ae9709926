import WitanProgram

@main extension Registry: ApplicationProgram {
  init(owner: PublicKey) { self.init() }

  static let commands = [
    ProgramCommand<Registry>("latest", "print the ten latest releases") { _, client in
      try await client.read(log[by: \.time].reversed(), limit: 10).rows.map(\.value)
    }
  ]
}
