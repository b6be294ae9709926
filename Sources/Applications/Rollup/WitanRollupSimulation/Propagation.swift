import Witan
import WitanDraw
import WitanEvents

/// The spread of one message over the mesh: each node forwards it when it first arrives.
///
/// The earliest arrivals are found with buckets of time that are as wide as the shortest link. All
/// entries of a bucket are final when it is processed, so that no queue needs sorting and a link
/// takes a few nanoseconds. Nodes that miss the message because of a lost packet request it after
/// an announcement at a heartbeat.
struct Propagation: Sendable {
  /// The arrival of a message at a node.
  struct Delivery: Sendable {
    /// In microseconds after it was sent.
    var arrival: UInt32
    var relay: Int32
    /// The number of links.
    var hops: UInt16

    var isDelivered: Bool { arrival != Propagation.never }
  }

  /// A pending transmission, in a linked list for each bucket.
  private struct Transmission: Sendable {
    var node: Int32 = 0
    var time: UInt32 = 0
    var next: Int32 = -1
  }

  /// The message didn't arrive.
  static let never = UInt32.max
  /// The interval of announcements.
  static let heartbeat: UInt32 = 1_000_000
  /// Later arrivals share the last bucket, which may have to be processed several times.
  private static let lastBucket = 1 << 14

  /// By node.
  private(set) var deliveries: [Delivery]
  /// Lost packets.
  private(set) var lost: [(from: Int32, to: Int32, at: UInt32)] = []
  private var due: [Transmission] = []
  /// The first entry of each bucket's list; all are empty between two messages.
  private var buckets = [Int32](repeating: -1, count: Propagation.lastBucket + 1)
  /// Marks the neighbours of the present sender; all false between two messages.
  private var isBeside: [Bool]

  init(count: Int) {
    deliveries = [Delivery](
      repeating: Delivery(arrival: Self.never, relay: -1, hops: 0), count: count)
    isBeside = [Bool](repeating: false, count: count)
  }

  /// Spreads a message from a node over the links of the nodes that are online. `tenths` scales
  /// the delay of every link. A Byzantine node sends it to some of its neighbours only.
  mutating func spread(
    from source: Int, to some: [Mesh.Link]? = nil, over mesh: Mesh, tenths: UInt32,
    losing losses: inout RareEvents
  ) {
    // Each link is used once, except those of nodes in the last bucket. If these need more room,
    // the search starts again.
    let room = mesh.rows.links.count + 1
    if due.count < room { due += repeatElement(Transmission(), count: room - due.count) }
    for link in mesh.rows[source] { isBeside[Int(link.end)] = true }
    let before = losses
    var reached = run(from: source, to: some, over: mesh, tenths, losing: &losses)
    while reached == nil {
      due += repeatElement(Transmission(), count: due.count)
      losses = before
      reached = run(from: source, to: some, over: mesh, tenths, losing: &losses)
    }
    for link in mesh.rows[source] { isBeside[Int(link.end)] = false }
    if let reached, reached < mesh.present { recover(over: mesh, tenths) }
  }

  /// Returns the number of nodes reached, or less; nil if there was no room.
  private mutating func run(
    from source: Int, to some: [Mesh.Link]?, over mesh: Mesh, _ tenths: UInt32,
    losing losses: inout RareEvents
  ) -> Int? {
    lost.removeAll(keepingCapacity: true)
    var reached: Int?
    mesh.rows.withUnsafeLinks { starts, links in
      deliveries.withUnsafeMutableBufferPointer { deliveries in
        due.withUnsafeMutableBufferPointer { due in
          buckets.withUnsafeMutableBufferPointer { buckets in
            var wave = Search(
              source: Int32(truncatingIfNeeded: source), tenths: tenths,
              width: max(1, mesh.shortest == Self.never ? 1 : mesh.shortest / 10 * tenths),
              deliveries: deliveries, due: due, buckets: buckets)
            reached = wave.run(starts, links, to: some, isBeside, losing: &losses, &lost)
          }
        }
      }
    }
    return reached
  }

  /// The state of a search in unsafe buffers, which saves checks in the inner loop.
  private struct Search {
    let source: Int32
    let tenths: UInt32
    let width: UInt32
    let deliveries: UnsafeMutableBufferPointer<Delivery>
    let due: UnsafeMutableBufferPointer<Transmission>
    let buckets: UnsafeMutableBufferPointer<Int32>
    var count = 0
    var last = 0
    var isFull = false

    mutating func run(
      _ starts: UnsafeBufferPointer<Int32>, _ links: UnsafeBufferPointer<Mesh.Link>,
      to some: [Mesh.Link]?, _ isBeside: [Bool], losing losses: inout RareEvents,
      _ lost: inout [(from: Int32, to: Int32, at: UInt32)]
    ) -> Int? {
      deliveries.update(repeating: Delivery(arrival: Propagation.never, relay: -1, hops: 0))
      deliveries[Int(source)] = Delivery(arrival: 0, relay: source, hops: 0)
      if let some {
        some.withUnsafeBufferPointer { pass(from: source, over: $0, losing: &losses, &lost) }
      } else {
        put(source, at: 0)
      }
      var reached = some == nil ? 0 : 1
      var bucket = 0
      while bucket <= last {
        while buckets[bucket] >= 0 {
          let entry = due[Int(buckets[bucket])]
          buckets[bucket] = entry.next
          // The node may have received and forwarded the message earlier.
          let own = deliveries[Int(entry.node)]
          guard own.arrival == entry.time else { continue }
          reached += 1
          let row = UnsafeBufferPointer(
            rebasing: links[Int(starts[Int(entry.node)])..<Int(starts[Int(entry.node) + 1])])
          // The message isn't sent back to its sender or its source.
          var packets = row.count
          if entry.node != source {
            packets -= own.relay != source && isBeside[Int(entry.node)] ? 2 : 1
          }
          if losses.spare(packets) {
            pass(from: entry.node, own, over: row)
          } else {
            pass(from: entry.node, over: row, losing: &losses, &lost)
          }
        }
        bucket += 1
      }
      // Nodes in the last bucket may be counted twice, so the count is unknown.
      return isFull ? nil : last < Propagation.lastBucket ? reached : 0
    }

    /// Links without loss. Nodes that have the message received it earlier.
    @inline(__always)
    private mutating func pass(
      from node: Int32, _ own: Delivery, over row: UnsafeBufferPointer<Mesh.Link>
    ) {
      for link in row {
        let then = own.arrival &+ link.delay / 10 &* tenths
        guard then < deliveries[Int(link.end)].arrival else { continue }
        deliveries[Int(link.end)] = Delivery(arrival: then, relay: node, hops: own.hops &+ 1)
        put(link.end, at: then)
      }
    }

    /// Links with loss.
    private mutating func pass(
      from node: Int32, over row: UnsafeBufferPointer<Mesh.Link>, losing losses: inout RareEvents,
      _ lost: inout [(from: Int32, to: Int32, at: UInt32)]
    ) {
      let own = deliveries[Int(node)]
      for link in row where link.end != source && link.end != own.relay {
        let then = own.arrival &+ link.delay / 10 &* tenths
        if losses.happens() {
          lost.append((node, link.end, then))
        } else if then < deliveries[Int(link.end)].arrival {
          deliveries[Int(link.end)] = Delivery(arrival: then, relay: node, hops: own.hops &+ 1)
          put(link.end, at: then)
        }
      }
    }

    @inline(__always)
    private mutating func put(_ node: Int32, at time: UInt32) {
      guard count < due.count else {
        isFull = true
        return
      }
      let bucket = min(Int(time / width), Propagation.lastBucket)
      due[count] = Transmission(node: node, time: time, next: buckets[bucket])
      buckets[bucket] = Int32(truncatingIfNeeded: count)
      count += 1
      last = max(last, bucket)
    }
  }

  /// Sends a message directly to all nodes that are online.
  mutating func send(
    from source: Int, to isOnline: [Bool], losing losses: inout RareEvents,
    delay: (Int) -> UInt32
  ) {
    lost.removeAll(keepingCapacity: true)
    for node in deliveries.indices {
      deliveries[node] = Delivery(arrival: Self.never, relay: -1, hops: 0)
      guard node != source, isOnline[node] else { continue }
      let time = delay(node)
      if losses.happens() {
        lost.append((Int32(source), Int32(node), time))
      } else {
        deliveries[node] = Delivery(arrival: time, relay: Int32(source), hops: 1)
      }
    }
    deliveries[source].arrival = 0
  }

  /// Records the arrival at each node that the message reached.
  func record(like sent: Event, into sorter: inout EventSorter) {
    for (node, reach) in deliveries.enumerated() where reach.hops > 0 {
      var event = sent
      event.time = sent.time + Micros(UInt64(reach.arrival))
      event.subject = NodeID(node)
      event.value = UInt64(UInt32(bitPattern: reach.relay))
      event.extra = UInt64(reach.hops)
      sorter.record(event)
    }
  }

  /// Nodes that missed the message get it from a lazy link after the next heartbeat: announcement,
  /// request, message.
  private mutating func recover(over mesh: Mesh, _ tenths: UInt32) {
    var missing = deliveries.indices.filter { !deliveries[$0].isDelivered }
    var isFound = !missing.isEmpty
    while isFound {
      isFound = false
      for node in missing {
        var best: Delivery?
        for link in mesh.lazy[node] {
          let other = deliveries[Int(link.end)]
          guard other.isDelivered else { continue }
          let heard = (other.arrival / Self.heartbeat + 1) &* Self.heartbeat
          let then = heard &+ 3 &* (link.delay / 10 &* tenths)
          if best.map({ then < $0.arrival }) ?? true {
            best = Delivery(arrival: then, relay: link.end, hops: other.hops &+ 1)
          }
        }
        guard let best else { continue }
        deliveries[node] = best
        isFound = true
      }
      missing.removeAll { deliveries[$0].isDelivered }
    }
  }
}
