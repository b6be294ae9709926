extension ApplicationSettings {
  /// Says what these settings would lose or change of those of the former revision, and what to
  /// write instead. Nil if they may follow them.
  func objection(toFollowing former: ApplicationSettings) -> String? {
    if name != former.name {
      return "has another name; write `name: \(former.name.debugDescription)`"
    }
    if sharesRequests != former.sharesRequests {
      return "changes how clients send requests; write `sharesRequests: \(former.sharesRequests)`"
    }
    if former.keepsCommandOrder, !keepsCommandOrder {
      return "would let a client's commands overtake each other; write `keepsCommandOrder: true`"
    }
    if !statesKeptEvents, keptEvents != former.keptEvents {
      return
        "would keep another number of events; add `keptEvents: \(former.keptEvents)` to its settings"
    }
    return former.tables.lazy.compactMap(objection(toFollowing:)).first
  }

  private func objection(toFollowing former: TableLayout) -> String? {
    func loss(of kind: String, _ name: String, keptBy remedy: String) -> String? {
      guard !dropped.contains(name) else { return nil }
      return
        "lacks the \(kind) '\(name)'; \(remedy), or add `dropped: [\(name.debugDescription)]` to its settings"
    }
    // A table or index must keep its type of key. Otherwise a client of the other revision would
    // encode keys differently, find no row, and could even get a proof that an existing row is
    // absent.
    func change(of owner: String, from old: any OrderedKey.Type, to new: any OrderedKey.Type)
      -> String?
    {
      guard "\(old)" != "\(new)" || KeyForm(of: old) != KeyForm(of: new) else { return nil }
      return "has another type of key in the \(owner); give that a new name"
    }
    guard let table = tables.first(where: { $0.prefix == former.prefix }) else {
      return loss(
        of: "table", former.name, keptBy: "list it with the same access, as in `tables: […]`")
    }
    let indexes = former.indexes.map { old in
      guard let index = table.indexes.first(where: { $0.prefix == old.prefix }) else {
        let remedy = "add `.indexed(by: …, \(old.name.debugDescription))` to its table"
        return loss(of: "index", "\(table.name).\(old.name)", keptBy: remedy)
      }
      return change(of: "index '\(old.name)'", from: old.fieldType, to: index.fieldType)
    }
    return change(of: "table '\(table.name)'", from: former.keyType, to: table.keyType)
      ?? indexes.compactMap(\.self).first
  }
}
