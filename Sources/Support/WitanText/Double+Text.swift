extension Double {
  /// The shortest text that reads back as this number, without `.0` where it is whole.
  package var shortDescription: String {
    let text = description
    return text.hasSuffix(".0") ? String(text.dropLast(2)) : text
  }
}
