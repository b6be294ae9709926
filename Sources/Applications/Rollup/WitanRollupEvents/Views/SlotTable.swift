/// A dictionary with slots as keys, sorted by slot.
public struct SlotTable<Element: Sendable>: Sendable {
  public private(set) var slots: [UInt32] = []
  public private(set) var elements: [Element] = []

  public init() {}

  /// The index of a slot, or where it would be inserted. Most lookups are for the last slots.
  private func index(of slot: UInt32) -> Int {
    guard let last = slots.last, slot <= last else { return slots.count }
    if slot == last { return slots.count - 1 }
    var low = 0
    var high = slots.count - 1
    while low < high {
      let middle = (low + high) / 2
      if slots[middle] < slot { low = middle + 1 } else { high = middle }
    }
    return low
  }

  public subscript(slot: UInt32) -> Element? {
    let index = index(of: slot)
    return index < slots.count && slots[index] == slot ? elements[index] : nil
  }

  public subscript(slot: UInt32, default element: @autoclosure () -> Element) -> Element {
    get { self[slot] ?? element() }
    _modify {
      let index = index(of: slot)
      if index == slots.count || slots[index] != slot {
        slots.insert(slot, at: index)
        elements.insert(element(), at: index)
      }
      yield &elements[index]
    }
  }

  /// The element of the last slot up to this one.
  public func last(upTo slot: UInt32) -> Element? {
    let index = index(of: slot)
    if index < slots.count, slots[index] == slot { return elements[index] }
    return index > 0 ? elements[index - 1] : nil
  }

  public mutating func forget(before slot: UInt32) {
    guard let first = slots.first, first < slot else { return }
    let count = index(of: slot)
    slots.removeFirst(count)
    elements.removeFirst(count)
  }
}
