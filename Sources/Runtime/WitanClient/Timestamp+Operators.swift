import Witan

// Swift can export a single type, but not its operators. These call those of the type.

@_disfavoredOverload public func + (a: Timestamp, b: Duration) -> Timestamp { a + b }
@_disfavoredOverload public func - (a: Timestamp, b: Duration) -> Timestamp { a - b }
@_disfavoredOverload public func - (a: Timestamp, b: Timestamp) -> Duration { a - b }
