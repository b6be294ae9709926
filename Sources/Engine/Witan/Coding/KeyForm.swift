/// How the keys of a type are encoded. The state lists this for its public tables, so that a client
/// in another language needn't guess it. A wrong guess would prove that an existing row is absent.
package indirect enum KeyForm: Hashable, Sendable {
  /// One of the names in `Documentation/Reference/Protocol.md`, such as `u64` or `uuid`.
  case named(String)
  case pair(KeyForm, KeyForm)

  package init<Key: OrderedKey>(of type: Key.Type) {
    if let builtIn = type as? any BuiltInKey.Type {
      self = builtIn.keyForm
      return
    }
    // A type with a raw value may have an encoding of its own, so ask the one that it really uses.
    var nothing: ArraySlice<UInt8> = []
    do { _ = try Key(key: &nothing) } catch let empty as EmptyKeyError where empty.type == type {
      self = empty.form
      return
    } catch {}
    self = .named("custom")
  }
}

/// A name, or an array of two forms.
extension KeyForm: Codable {
  package init(from decoder: any Decoder) throws {
    guard var halves = try? decoder.unkeyedContainer() else {
      self = try .named(decoder.singleValueContainer().decode(String.self))
      return
    }
    self = try .pair(halves.decode(Self.self), halves.decode(Self.self))
  }

  package func encode(to encoder: any Encoder) throws {
    var container = encoder.singleValueContainer()
    switch self {
    case .named(let name): try container.encode(name)
    case .pair(let first, let second): try container.encode([first, second])
    }
  }
}

/// Thrown by an encoding that many types share, if it gets no bytes at all. It tells `KeyForm` which
/// types use that encoding.
struct EmptyKeyError: Error {
  let type: Any.Type
  let form: KeyForm
}

/// A key whose encoding is a part of Witan.
package protocol BuiltInKey: OrderedKey {
  static var keyForm: KeyForm { get }
}

extension Pair: BuiltInKey {
  package static var keyForm: KeyForm { .pair(KeyForm(of: First.self), KeyForm(of: Second.self)) }
}

extension [UInt8]: BuiltInKey { package static var keyForm: KeyForm { .named("bytes") } }
extension String: BuiltInKey { package static var keyForm: KeyForm { .named("text") } }
extension Done: BuiltInKey { package static var keyForm: KeyForm { .named("none") } }
extension Bool: BuiltInKey { package static var keyForm: KeyForm { .named("bool") } }
extension Duration: BuiltInKey { package static var keyForm: KeyForm { .named("duration") } }
extension Double: BuiltInKey { package static var keyForm: KeyForm { .named("double") } }
