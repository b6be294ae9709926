import WitanText

/// An option that changes a setting.
package struct SettingChange<Subject: Sendable>: Sendable {
  let setting: Setting<Subject>
  /// The value as it was given.
  let text: String

  package var name: String { setting.name }
  /// The option in error messages.
  package var spelling: String { "--\(name) \(text.quotedIfNeeded)" }
  /// The option in a shell command.
  package var call: String { "--\(name) \(text.shellWord)" }

  package func apply(to subject: inout Subject) throws(WitanError) {
    try setting.read(text, &subject)
  }
}

extension Parameter {
  /// An option for a setting of `initial`.
  package static func setting<Subject>(
    _ setting: Setting<Subject>, of initial: Subject,
    _ changes: WritableKeyPath<Root, [SettingChange<Subject>]> & Sendable
  ) -> Parameter {
    let value = setting.write(initial)
    return Parameter(
      syntax: ParameterSyntax(
        role: setting.isRepeatable ? .repeatableOption : .option, name: setting.name,
        placeholder: setting.placeholder, help: setting.help, candidates: setting.candidates,
        group: setting.group),
      defaultText: { _ in value?.isEmpty == false ? value : nil },
      apply: { (root, text) throws(WitanError) in
        // Parse the value now, so that an error names this option.
        var copy = initial
        try setting.read(text, &copy)
        root[keyPath: changes].append(SettingChange(setting: setting, text: text))
      })
  }
}
