import Witan
import WitanLedger

/// The contracts as a replicated application, which makes a cluster an L1 chain.
///
/// Cluster blocks are L1 blocks, and requests are transactions of their signers.
extension Contracts: MapApplication {
  public mutating func begin(_ requests: [Request], in header: BlockHeader) {
    _ = try? begin(L1Block(header))
  }

  /// Executes a request. The result is one byte: zero, or the raw value of the ``ContractRefusal``.
  public mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
    do throws(ContractRefusal) {
      _ = try perform(request)
      return [0]
    } catch { return [error.rawValue] }
  }

  /// Executes a request atomically.
  public mutating func perform(_ request: Request) throws(ContractRefusal) -> [ContractEvent] {
    try perform(try Self.calls(of: request), from: request.client)
  }

  public func admits(_ request: Request) -> Bool { (try? Self.calls(of: request)) != nil }

  private static func calls(of request: Request) throws(ContractRefusal) -> [ContractCall] {
    var calls: [ContractCall] = []
    for operation in request.operations {
      do throws(Malformed) { calls.append(try ContractCall(decoding: operation)) } catch {
        throw .malformed
      }
    }
    return calls
  }
}

extension L1Block {
  public init(_ header: BlockHeader) {
    self.init(
      height: L1Height(header.height.rawValue), time: header.timestamp)
  }
}
