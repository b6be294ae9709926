import Witan
import WitanCrypto
import WitanDraw

extension FuzzTarget {
  static let state = FuzzTarget(
    "State", "The state compared with a dictionary, and forged proofs and chunks.",
    drawing: StateCase.self)
}

/// Batches of changes with questions after each, and forged proofs and chunks of the last state.
struct StateCase: DrawnCase {
  /// Where the changes of a batch are kept.
  private enum Storage { case unhashed, memory, pages }

  private let batches: [(edits: [StateEdit], storage: Storage)]
  private let questions: [StateQuestion]
  private let forgeries: [PageForgery]

  init?(drawing draw: inout Draw) {
    batches = (0..<draw.integer(in: 1...4)).map { _ in
      draw.span("batch") { draw in
        let edits = (0..<draw.integer(in: 0...8)).map { _ in StateEdit(drawing: &draw) }
        return (edits, draw.pick([Storage.unhashed, .memory, .pages]) ?? .unhashed)
      }
    }
    questions = (0..<draw.integer(in: 1...4)).map { _ in
      draw.span("question") { StateQuestion(drawing: &$0) }
    }
    forgeries = (0..<draw.integer(in: 1...4)).map { _ in
      draw.span("forgery") { PageForgery(drawing: &$0) }
    }
  }

  var description: String {
    let lines = batches.flatMap { $0.edits.map(\.description) + ["-- \($0.storage)"] }
    return (lines + questions.map { "\($0)" } + forgeries.map { "\($0)" }).joined(separator: "\n")
  }

  func check(_ trace: inout StateTrace) throws(FindingError) {
    do { try run(&trace) } catch {
      throw error as? FindingError ?? FindingError("fault", "\(error)")
    }
  }

  private func run(_ trace: inout StateTrace) throws {
    var state = StateMap()
    var model = StateModel()
    var store = MemoryPages()
    var past: [(state: StateMap, model: StateModel)] = []
    for (edits, storage) in batches {
      let changes = edits.flatMap(\.changes)
      let isApplied = (try? state.apply(changes)) != nil
      try expect(
        isApplied == model.apply(changes), "apply",
        isApplied ? "a key that is too long is accepted" : "a valid change is rejected")
      switch storage {
      case .unhashed: break
      case .memory: try state.commit()
      case .pages:
        let root = try state.save { store.write([$0], deleting: []) }
        state = StateMap(root: root, in: store)
      }
      past.append((state, model))
    }
    // Copies must not change, and the root must not depend on the batches.
    for (state, model) in past {
      for question in [.root(after: [])] + questions {
        try expect(
          question.answer(in: state) == question.answer(in: model), "answer", "\(question)")
      }
    }
    let earlier = try past[0].model.stored()
    let latest = try model.stored()
    for question in questions {
      try checkProof(of: question, in: state, model, others: earlier.pages + latest.pages)
    }
    try checkTransfer(of: latest, model, to: earlier)
    try checkRuns(model, beside: earlier)
    let height = latest.pages.last?.bytes.first ?? 0
    trace.record(UInt64(latest.pages.count.leadingZeroBitCount) << 8 | UInt64(height))
  }

  /// The same for the state that a host makes of one checkpoint for each edit. Its root depends on them.
  private func checkRuns(_ model: StateModel, beside own: PageTree) throws {
    var state = StateMap()
    for (edits, _) in batches {
      var trial = state
      guard (try? trial.apply(edits.flatMap(\.changes))) != nil else { continue }
      for edit in edits {
        try state.apply(edit.changes)
        state = try state.hashed(deltaThreshold: 0)
      }
    }
    var pages: [Page] = []
    let root = try state.save { pages.append($0) }
    for question in questions {
      if case .root = question { continue }
      try checkProof(of: question, in: state, model, others: pages)
    }
    try checkTransfer(of: PageTree(root: root, pages: pages), model, to: own)
  }

  // MARK: Forgeries

  private func checkProof(
    of question: StateQuestion, in state: StateMap, _ model: StateModel, others: [Page]
  ) throws {
    let root = try state.root
    let truth = try question.answer(in: model)
    let proof = try StateProof(decoding: state.proving(question.answer(in:)).proof.encoded)
    try expect(
      (try? question.answer(in: StateMap(root: root, in: proof.source))) == truth, "proof",
      "it doesn't show \(question)")
    var rehashed = PageTree(root: root, pages: proof.pages)
    for forgery in forgeries {
      let forged = MemoryPages(forgery.applied(to: proof.pages, others: others))
      let shown = try? question.answer(in: StateMap(root: root, in: forged))
      try expect(shown == nil || shown == truth, "forgery", "another answer to \(question)")
      // Under a forged root any answer is possible, but no trap.
      rehashed = forgery.applied(to: rehashed, others: others)
      _ = try? question.answer(in: rehashed.state)
    }
  }

  private func checkTransfer(of target: PageTree, _ model: StateModel, to own: PageTree) throws {
    guard let fetched = try fetch(target, to: own) else {
      throw FindingError("transfer", "it doesn't end, although all pages were sent")
    }
    let whole = StateQuestion.range(from: [], below: nil)
    try expect(
      (try? whole.answer(in: fetched)) == whole.answer(in: model), "transfer",
      "the fetched state is incomplete or different")
    let forged = forgeries.reduce(target) { $1.applied(to: $0, others: own.pages) }
    if let fetched = try fetch(forged, to: own) { _ = try? whole.answer(in: fetched) }
  }

  /// Fetches a state from a peer whose first chunks are forged. Nil if the peer lacks a page.
  private func fetch(_ target: PageTree, to own: PageTree) throws -> StateMap? {
    var worker = StateWorker(MemoryPages(own.pages))
    let source = MemoryPages(target.pages)
    var job = StateJob(.fetch([], target: [target.root], own: [own.root], kept: []))
    var wanted: [Digest] = []
    var forgeries: ArraySlice<PageForgery> = forgeries[...]
    while true {
      switch try worker.perform(job).outcome {
      case .complete: return StateMap(root: target.root, in: worker.pages)
      case .missing(let digests, _): wanted += digests
      case let outcome: throw FindingError("transfer", "\(outcome)")
      }
      var pages = wanted.prefix(Bounds.chunkPages).compactMap(source.page)
      guard !pages.isEmpty else { return nil }
      if let forgery = forgeries.popFirst() {
        pages = forgery.applied(to: pages, others: own.pages + target.pages)
      }
      let chunk = try StateChunk(decoding: StateChunk(query: .zero, pages: pages).encoded)
      let sent = Set(chunk.pages.map(\.digest))
      wanted.removeAll(where: sent.contains)
      job = StateJob(.fetch(chunk.pages, target: nil, own: [own.root], kept: []))
    }
  }
}
