extension Array {
  /// The elements by a name, in the order in which the names first occur.
  package func grouped(by name: (Element) -> String) -> [(name: String, elements: [Element])] {
    var groups = Dictionary(grouping: self, by: name)
    return map(name).compactMap { key in
      groups.removeValue(forKey: key).map { (name: key, elements: $0) }
    }
  }
}
