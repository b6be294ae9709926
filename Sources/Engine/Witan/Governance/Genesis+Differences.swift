extension Genesis {
  /// The ways in which this genesis differs from the one that an operator has computed, in words.
  /// Empty only if they are equal.
  package func differences(from own: Genesis) -> [String] {
    var found = zip(aspects, own.aspects).filter { $0.value != $1.value }.map {
      "\($0.name) is \($0.value), not \($1.value)"
    }
    if found.isEmpty, self != own { found = ["its digest is \(digest.hex), not \(own.digest.hex)"] }
    return found
  }

  private var aspects: [(name: String, value: String)] {
    func list(_ items: [String]) -> String {
      items.isEmpty ? "empty" : "[\(items.joined(separator: ", "))]"
    }
    let state = checkpoint?.certificate.summary
    let general: [(name: String, value: String)] = [
      ("its predecessor", predecessor?.hex ?? "none"),
      ("its predecessor's last block", "\(firstHeight.previous)"),
      ("the root of the application's state", (state?.applicationRoot ?? applicationRoot).hex),
      (
        "the list of members",
        list(members.members.map { "\($0.id) \($0.key.hex) with power \($0.power)" })
      ),
      ("the list of administrators", list(administrators.map(\.hex))),
      ("the list of followers", list(followers.map { "\($0.id) \($0.key.hex)" })),
      ("the access of clients", clients == nil ? "open" : "restricted"),
      ("the root of the sessions and permissions", state?.systemRoot.hex ?? "none"),
      ("the application's data", SHA256.hash(applicationData).hex),
    ]
    return general + Parameters.fields.map { ($0.name, "\($0.get(parameters))") }
  }
}
