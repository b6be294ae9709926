import Foundation
import WitanService

let usage = """
  usage: bank FOLDER create
         bank FOLDER serve 0|1|2|3
         bank FOLDER NAME mint|transfer PAYEE AMOUNT
         bank FOLDER NAME escrow PAYEE AMOUNT SECONDS
         bank FOLDER NAME release ID
         bank FOLDER NAME permit PAYEE RULE EXAMPLE
         bank FOLDER NAME charge PAYER AMOUNT
         bank FOLDER NAME revoke PAYEE
         bank FOLDER NAME balance [OWNER]
         bank FOLDER NAME watch [CURSOR]
  """
var words = CommandLine.arguments.dropFirst()

func fail(_ text: String) -> Never {
  FileHandle.standardError.write(Data("\(text)\n".utf8))
  exit(1)
}

@MainActor func next<Value: LosslessStringConvertible>(or usual: Value? = nil) -> Value {
  guard let value = words.isEmpty ? usual : Value(words.removeFirst()) else { fail(usage) }
  return value
}

@MainActor func act(as name: String, in folder: Folder) async throws {
  let client = try folder.client(of: name)
  func key() throws -> PublicKey { try folder.key(of: next(or: name)).publicKey }
  func submit(_ command: Bank.Command) async throws {
    print(try await client.submit(command).reply)
  }
  switch next() as String {
  case "mint": try await submit(.mint(to: key(), amount: next()))
  case "transfer": try await submit(.transfer(to: key(), amount: next()))
  case "escrow": try await submit(.escrow(to: key(), amount: next(), for: .seconds(next())))
  case "release": try await submit(.release(id: next()))
  case "permit": try await submit(.permit(payee: key(), rule: next(), example: next()))
  case "charge": try await submit(.charge(payer: key(), amount: next()))
  case "revoke": try await submit(.revoke(payee: key()))
  case "balance": print(try await client.read(Bank.balances[key()]) ?? 0)
  case "watch":
    for try await emitted in client.events(after: next(or: .start)) {
      if let event = emitted.event { print(emitted.cursor, event.cause, event.amount) }
      fflush(nil)
    }
  default: fail(usage)
  }
}

do {
  let folder = Folder(path: next())
  switch next() as String {
  case "create": try folder.create()
  case "serve": try await folder.server(UInt16(next() as UInt8)).run()
  case let name: try await act(as: name, in: folder)
  }
} catch { fail("bank: \(error)") }
