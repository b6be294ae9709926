import Foundation
import Witan
import WitanText

/// A function that looks like one of an application's hooks, but has another name or type. Swift then
/// uses the hook's default without a warning.
///
/// Swift can't list a type's functions, so they are found by their symbols in the program's file. A
/// debug build has them all.
enum NearMiss {
  /// The hooks with defaults. A function resembles one if its name is close, and its first parameter
  /// or its result has one of these types.
  private static let hooks: KeyValuePairs = [
    "start(in:)": ["Transaction<"], "mayRead(_:by:in:)": ["RowRange"], "claims(for:)": [".Claim"],
    "requirement(for:under:)": [".Request"], "isPaid(_:in:)": [".Request", ".Command"],
    "admits(_:in:)": [".Request", ".Command"], "validate(_:in:)": ["Witan.Block"],
    "makeQueue()": ["RequestQueue"], "begin(_:in:)": ["Witan.Block", "Transaction<"],
    "charge(_:in:)": ["Witan.Request"], "deadline(in:)": ["Snapshot", "Transaction<"],
    "nextMembers(in:)": ["Snapshot", "Transaction<"],
  ]

  static func check<App: ReplicatedApplication>(_ application: App) throws(WitanError) {
    let own = application.ownHooks
    for function in functions(of: App.self) {
      guard let match = function.firstMatch(of: /(\w+)(?: in \w+\))?\(([^(),]*).*? -> (.*)/) else {
        continue
      }
      let (_, name, parameter, result) = match.output
      for (hook, types) in hooks where !own.contains(hook) {
        guard Suggestion.distance(String(name), String(hook.prefix { $0 != "(" })) <= 2,
          types.contains(where: (parameter + result).contains)
        else { continue }
        throw WitanError(
          "Witan never calls \(function), because that isn't exactly \(hook) of ReplicatedApplication",
          remedy: "copy the declaration from the protocol, or give your function another name")
      }
    }
  }

  /// Declarations such as `Shop.Shop.start(inout Witan.ApplicationTransaction<Shop.Shop>) -> ()`.
  private static func functions(of type: Any.Type) -> [String] {
    // The symbols of a generic type have its name without the arguments.
    guard let name = _mangledTypeName(type)?.prefixMatch(of: /.*?[VOC](?=y|$)/)?.output,
      let file = binary(defining: type)
    else { return [] }
    let prefix = Array("$s\(name)".utf8)
    var symbols: Set<String> = []
    file.withUnsafeBytes { bytes in
      var rest = bytes[...]
      while let start = UnsafeRawBufferPointer(rebasing: rest).baseAddress,
        let found = findBytes(start, rest.count, prefix, prefix.count)
      {
        rest = rest.dropFirst(found - start)
        symbols.insert(String(decoding: rest.prefix { $0 != 0 }, as: UTF8.self))
        rest = rest.dropFirst()
      }
    }
    // Those of functions end with F, and with Z if they are static.
    let typeName = String(reflecting: type).prefix { $0 != "<" }
    return symbols.filter { $0.hasSuffix("F") || $0.hasSuffix("FZ") }.compactMap(demangled)
      .filter { $0.contains(/^(static )?[\w.]+\.\(?\w+( in \w+\))?\(/) && $0.contains(typeName) }
      .sorted()
  }

  /// The content of the program or library with a type's code. Swift Build puts tests into a library.
  private static func binary(defining type: Any.Type) -> Data? {
    var origin: [UnsafePointer<CChar>?] = [nil, nil, nil, nil]
    guard findOrigin(descriptor(of: type), &origin) != 0, let name = origin[0] else { return nil }
    // The program itself is listed with the name by which it was called.
    let path = String(cString: name)
    return (path == CommandLine.arguments.first ? Bundle.main.executableURL : URL(filePath: path))
      .flatMap { try? Data(contentsOf: $0, options: .alwaysMapped) }
  }

  private static func demangled(_ symbol: String) -> String? {
    guard let text = demangle(symbol, symbol.utf8.count, nil, nil, 0) else { return nil }
    defer { free(text) }
    return String(cString: text)
  }
}

@_silgen_name("swift_demangle")
private func demangle(
  _ symbol: UnsafePointer<CChar>?, _ length: Int, _ buffer: UnsafeMutablePointer<CChar>?,
  _ size: UnsafeMutablePointer<Int>?, _ flags: UInt32
) -> UnsafeMutablePointer<CChar>?

@_silgen_name("swift_getTypeContextDescriptor")
private func descriptor(of type: Any.Type) -> UnsafeRawPointer?

/// Glibc's module hides this function. It fills a `Dl_info`: four pointers, of which the first is a file's name.
@_silgen_name("dladdr")
private func findOrigin(
  _ address: UnsafeRawPointer?, _ origin: UnsafeMutablePointer<UnsafePointer<CChar>?>
) -> Int32

/// Glibc's module hides this function. Searching a large program in unoptimised Swift takes seconds.
@_silgen_name("memmem")
private func findBytes(
  _ bytes: UnsafeRawPointer, _ count: Int, _ sought: UnsafeRawPointer, _ length: Int
) -> UnsafeRawPointer?
