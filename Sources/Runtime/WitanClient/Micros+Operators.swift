import Witan

// Swift can export a single type, but not its operators. These call those of the type.
@_disfavoredOverload public func + (a: Micros, b: Micros) -> Micros { a + b }
@_disfavoredOverload public func - (a: Micros, b: Micros) -> Micros { a - b }
@_disfavoredOverload public func * (a: Micros, b: UInt64) -> Micros { a * b }
@_disfavoredOverload public func / (a: Micros, b: UInt64) -> Micros { a / b }
