import CWitanSystem
import Witan
import WitanNode
import WitanProgram
import WitanRollup

/// The further files of a rollup's cluster.
///
/// ```
/// v0/, p0/       the key, log and saved state of a validator; the log and state of a prover
/// validators     the URLs of the validators
/// ```
extension ClusterFolder {
  /// Creates the folders, and returns the validators' keys.
  package static func create(validators: Int, provers: Int, in path: String) throws -> [PublicKey] {
    for name in (0..<validators).map({ "v\($0)" }) + (0..<provers).map({ "p\($0)" }) {
      try TextFile.makeFolder("\(path)/\(name)")
    }
    return try (0..<validators).map { try makeKey("\(path)/v\($0)/key") }
  }

  /// The ports of validators are 100 above those of nodes, and those of provers 200.
  package func validatorsAndProvers(httpBase: UInt16? = nil) throws -> [Program] {
    guard let indices = try? RollupGenesis(in: genesis).validators.indices else { return [] }
    let provers = try (0..<64).filter { witan_exists("\(path)/p\($0)") }.map {
      try program(
        "p\($0)", at: "", httpBase: httpBase, offset: 200 + $0,
        arguments: ["rollup", "prover", "--cluster", path, "--state", "\(path)/p\($0)/state"])
    }
    let addresses = indices.map { "127.0.0.1:\(port + 100 + $0)" }
    let list = indices.map { "\($0)=\(addresses[$0])" }.joined(separator: ",")
    let validators = try indices.map { index in
      let urls = provers.indices.flatMap {
        ["--prover", provers[(index + $0) % provers.count].http]
      }
      let own = [
        "--key", "\(path)/v\(index)/key", "--listen", addresses[index], "--validators", list,
        "--state", "\(path)/v\(index)/state",
      ]
      return try program(
        "v\(index)", at: addresses[index], httpBase: httpBase, offset: 100 + index,
        arguments: ["rollup", "validator", "--cluster", path] + own + urls)
    }
    try TextFile.write(validators.map { $0.http + "\n" }.joined(), to: "\(path)/validators")
    return validators + provers
  }
}
