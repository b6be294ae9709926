/// The machines of a cluster. Unlike an array, it gives access to a property without copying the
/// whole machine in unoptimised builds, where copies took a third of the time.
package struct Machines: RandomAccessCollection, Sendable {
  /// A machine on the heap. It is changed only if it is uniquely referenced, so that the collection
  /// has value semantics.
  private final class Position: @unchecked Sendable {
    let machine: UnsafeMutablePointer<Machine>

    init(_ machine: Machine) {
      self.machine = .allocate(capacity: 1)
      self.machine.initialize(to: machine)
    }

    deinit {
      machine.deinitialize(count: 1)
      machine.deallocate()
    }
  }

  private var boxes: [Position] = []

  package var startIndex: Int { 0 }
  package var endIndex: Int { boxes.count }
  /// Explicit because it is read with every message: the default takes a dozen calls in unoptimised
  /// builds.
  package var count: Int { boxes.count }

  package subscript(index: Int) -> Machine {
    unsafeAddress { UnsafePointer(boxes[index].machine) }
    @inline(__always)
    unsafeMutableAddress {
      if !isKnownUniquelyReferenced(&boxes[index]) { copy(index) }
      return boxes[index].machine
    }
  }

  @inline(never)
  private mutating func copy(_ index: Int) {
    boxes[index] = Position(boxes[index].machine.pointee)
  }

  mutating func append(_ machine: Machine) {
    boxes.append(Position(machine))
  }
}
