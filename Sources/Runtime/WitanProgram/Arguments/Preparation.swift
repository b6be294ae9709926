/// Commands that create something that examples take for granted, such as a key or a running
/// cluster. A page of the help lists those that its examples need.
package struct Preparation: Hashable, Sendable {
  private let required: Set<Substring>
  private let excluded: Set<Substring>
  private let steps: [String]

  /// The steps for a page whose commands have all the `required` words, and none of the `excluded`.
  package init(for required: String, unless excluded: String = "", _ steps: String...) {
    self.required = Self.words(in: [required])
    self.excluded = Self.words(in: [excluded])
    self.steps = steps
  }

  /// The steps that some commands need. A preparation may itself need earlier ones in `all`.
  static func steps(for commands: [String], among all: [Preparation]) -> [String] {
    all.reversed().reduce(into: [String]()) { chosen, preparation in
      let present = words(in: commands + chosen)
      guard preparation.required.isSubset(of: present),
        preparation.excluded.isDisjoint(with: present)
      else { return }
      chosen = preparation.steps.filter { !chosen.contains($0) } + chosen
    }
  }

  /// Each part of a path or a list is a word.
  private static func words(in commands: [String]) -> Set<Substring> {
    Set(commands.flatMap { $0.split { " ,</".contains($0) } })
  }
}
