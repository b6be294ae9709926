import Foundation

/// The peak heap size of a process.
///
/// Without `mmap` the heap's highest mark is its peak, and allocations too large for a heap show in
/// the process' peak. Only exit tests may use this: it changes `malloc` permanently.
struct HeapGrowth {
  private let heapAtFirst: Int
  private let processAtFirst: Int

  /// The address space that `malloc` reserves for a thread's first allocation.
  private static let threadsShare = 128 << 20

  /// Begins to measure; nil if `malloc` can't be configured.
  init?() {
    // malloc.h isn't part of the module: M_MMAP_MAX is -4, M_TOP_PAD is -2, M_ARENA_MAX is -8.
    typealias Option = @convention(c) (CInt, CInt) -> CInt
    guard let option = Self.function("mallopt", Option.self), option(-4, 0) == 1,
      option(-2, 0) == 1, option(-8, 1) == 1, let heap = Self.heap, let process = Self.process
    else { return nil }
    heapAtFirst = heap
    processAtFirst = process
  }

  /// The growth of the peak.
  var bytes: Int {
    guard let heap = Self.heap, let process = Self.process else { return .max }
    let mapped = process - processAtFirst
    return max(heap - heapAtFirst, mapped > Self.threadsShare ? mapped : 0)
  }

  /// The highest mark of all arenas, from the last such line of `malloc_info`.
  private static var heap: Int? {
    typealias Tell = @convention(c) (CInt, UnsafeMutablePointer<FILE>) -> CInt
    guard let tell = function("malloc_info", Tell.self) else { return nil }
    var text: UnsafeMutablePointer<CChar>?
    var size = 0
    guard let file = open_memstream(&text, &size) else { return nil }
    _ = tell(0, file)
    fclose(file)
    defer { free(text) }
    guard let text else { return nil }
    let lines = String(cString: text).split(separator: "\n")
    return lines.last { $0.hasPrefix("<system type=\"max\"") }
      .flatMap { Int($0.filter(\.isNumber)) }
  }

  /// The process' peak address space.
  private static var process: Int? {
    guard let file = fopen("/proc/self/status", "r") else { return nil }
    defer { fclose(file) }
    var line = [CChar](repeating: 0, count: 256)
    while fgets(&line, CInt(line.count), file) != nil {
      let text = String(decoding: line.prefix { $0 != 0 }.map { UInt8($0) }, as: UTF8.self)
      guard text.hasPrefix("VmPeak:") else { continue }
      return Int(text.filter(\.isNumber)).map { $0 * 1_024 }
    }
    return nil
  }

  private static func function<Function>(_ name: String, _: Function.Type) -> Function? {
    dlsym(nil, name).map { unsafeBitCast($0, to: Function.self) }
  }
}
