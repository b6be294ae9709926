import Witan

/// The key of a record in the contracts' state.
enum ContractKey: Hashable, Sendable {
  case clock
  case head
  case treasury
  case registry
  case account(PublicKey)
  case stake(PublicKey)
  case seat(UInt64)
  case committee(Epoch)
  case block(BlockNumber)
  case publications(PublicKey)
  case round(SlotNumber)
  case proposal(UInt64)
  case bond(Epoch)
  case seed

  /// The key in the state.
  var bytes: [UInt8] {
    var writer = ByteWriter()
    switch self {
    case .clock: writer.write(UInt8(1))
    case .head: writer.write(UInt8(2))
    case .treasury: writer.write(UInt8(3))
    case .registry: writer.write(UInt8(4))
    case .account(let key): writer.write(tag: 5, key)
    case .stake(let key): writer.write(tag: 6, key)
    case .seat(let index):
      writer.write(UInt8(7))
      writer.write(index)
    case .committee(let epoch): writer.write(tag: 8, epoch)
    case .block(let number): writer.write(tag: 9, number)
    case .publications(let key): writer.write(tag: 10, key)
    case .round(let slot): writer.write(tag: 11, slot)
    case .proposal(let id):
      writer.write(UInt8(12))
      writer.write(id)
    case .bond(let epoch): writer.write(tag: 13, epoch)
    case .seed: writer.write(UInt8(14))
    }
    return writer.finish()
  }
}
