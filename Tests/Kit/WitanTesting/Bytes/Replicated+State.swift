/// The state of both kinds of application, as the checks compare it.
extension Replicated {
  /// The property that holds the state, for a message.
  static var stateName: String { self is any StateMachine.Type ? "`snapshot`" : "`state`" }

  /// The map that a host saves at a checkpoint.
  var savedState: StateMap {
    var state = StateMap()
    save(to: &state)
    return state
  }

  /// The snapshot, or all keys and values of the map with their lengths.
  var stateBytes: [UInt8] {
    if let machine = self as? any StateMachine { return machine.snapshot }
    var entries = savedState.entries()
    var writer = ByteWriter()
    while let (key, value) = try? entries.next() {
      writer.write(bytes: key)
      writer.write(bytes: value)
    }
    return writer.bytes
  }
}
