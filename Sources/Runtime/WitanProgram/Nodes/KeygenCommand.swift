import Witan
import WitanNode
import WitanText

/// `witan keygen`
package enum KeygenCommand {
  package static let command: Command = Command(
    "keygen", .run, "generate a signing key",
    discussion: ["Only the owner can read the file. Prints the public key."],
    options: String?.none,
    parameters: [.option("out", \.self, .file, "new file for the key; required")],
    examples: [
      Example("witan keygen --out me.key", "writes a secret key and prints its public key"),
      Example(
        "witan keygen --out me.key --json | jq -r .publicKey",
        "writes a secret key and prints only its public key"),
    ]
  ) { out, output in
    guard let out else {
      throw WitanError("--out is missing", remedy: "give --out FILE")
    }
    let key = try Ed25519.SecretKey.generate()
    do throws(KeyFile.KeyFileError) { try KeyFile.write(key, to: out) } catch {
      if case .system(let step, let path, let code) = error {
        throw WitanError(path, cannot: step, code: code)
      }
      throw WitanError("\(error)", remedy: "give --out a new file")
    }
    output.line("\(key.publicKey.hex)")
    output.record(["file": .string(out), "publicKey": .string(key.publicKey.hex)])
    return .success
  }
}
