// Added to each module that has mutants. switches.c keeps the flags.

/// Records that the mutant would change this step, and returns whether it is switched on.
@usableFromInline @_silgen_name("witan_is_mutated") func isMutated(_ number: Int) -> Bool
@usableFromInline @_silgen_name("witan_record_reached") func recordReached(_ number: Int)

@usableFromInline
func mutant<Value: Equatable>(_ number: Int, _ right: Value, _ wrong: Value) -> Value {
  recordReached(number)
  return right != wrong && isMutated(number) ? wrong : right
}
