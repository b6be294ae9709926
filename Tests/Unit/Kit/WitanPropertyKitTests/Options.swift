import WitanPropertyKit

/// Options for a property that is expected to fail.
func options(_ change: (inout PropertyOptions) -> Void = { _ in }) -> PropertyOptions {
  var options = PropertyOptions()
  options.seed = 1
  options.isSaving = false
  options.shrinkingTime = .seconds(600)
  change(&options)
  return options
}
