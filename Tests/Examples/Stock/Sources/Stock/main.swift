import Foundation
import WitanNode

let usage = """
  usage: stock found FOLDER               creates a network of four members
         stock prepare FOLDER ID          prepares a further member, and prints its key
         stock run FOLDER ID [ITEM…]      runs a member, which first adds one of each item

  Member 0 listens at the port STOCK_PORT, by default 7700, and the others at the next ones.
  """
let words = Array(CommandLine.arguments.dropFirst())
let server = Server(folder: words.count > 1 ? words[1] : "")
let firstPort = ProcessInfo.processInfo.environment["STOCK_PORT"].flatMap { UInt16($0) } ?? 7_700

func address(_ id: ReplicaID) -> Address {
  Address(host: "127.0.0.1", port: firstPort &+ UInt16(id.rawValue))
}

do {
  let founders: [ReplicaID] = [0, 1, 2, 3]
  switch (words.first, words.count > 2 ? UInt8(words[2]).map { ReplicaID(UInt32($0)) } : nil) {
  case ("found", nil) where words.count == 2:
    try FileManager.default.createDirectory(
      atPath: server.folder, withIntermediateDirectories: true)
    try server.found(members: founders.map(server.prepare))
  case ("prepare", let id?): print(try server.prepare(id).hex)
  case ("run", let id?):
    try await server.run(
      id, at: address(id),
      peers: Dictionary(uniqueKeysWithValues: founders.map { ($0, address($0)) }),
      sending: words.dropFirst(3).map { Movement(item: $0, quantity: 1) })
  default:
    print(usage)
    exit(2)
  }
} catch {
  print("stock: \(error)")
  exit(1)
}
