import Witan

/// Checks the engine against `StoreModel`, an independent model of the test application
/// `MixedStore`. It compares one execution of each block, and the results of the reads that clients
/// accept. ``StateChecker`` in turn compares all machines with that one execution.
struct ModelChecker: Checker {
  var context: CheckerContext
  private(set) var findings = Findings()
  private(set) var model: StoreModel
  /// Copies of the model after each of the latest blocks, to check reads that were answered from
  /// those states. They lack the list of events, which begins like that of `model`.
  private var recent: [StoreModel] = []
  private var budgets: [UInt32] = []
  private var reads: [CallName: ClientCall] = [:]

  init(_ context: CheckerContext) {
    self.context = context
    model = StoreModel(context)
  }

  /// Runs the next block on the model, and compares the results and costs with those of
  /// `application`, which has just executed the same block. At a checkpoint it also compares the
  /// states.
  mutating func compare(
    _ execution: Execution, by application: Deployment, _ observation: Observation
  ) {
    let expected = model.execute(execution)
    if recent.count == StateChecker.statesKept { recent.removeFirst() }
    recent.append(model)
    recent[recent.count - 1].events = []
    let results = application.output.replies.map { (try? CallResult.all(in: $0)) ?? [] }
    var problem: String?
    if let (found, wanted) = zip(results, expected).first(where: { $0 != $1.results }) {
      problem =
        "a request has the results \("\(found)".prefix(200)), not \("\(wanted.results)".prefix(200))"
    } else if application.output.costs != expected.map(\.cost) {
      problem = "the requests cost \(application.output.costs), not \(expected.map(\.cost))"
    } else if execution.isCheckpoint {
      problem = model.difference(to: application).map { "\($0) isn't that of the model" }
    }
    if let problem { findings.add(.state, at: observation, execution.sequence, detail: problem) }
  }

  mutating func observe(_ observation: Observation) {
    switch observation.event {
    case .report(.enteredEpoch(_, let members)):
      budgets += [members.parameters?.requestBudget].compactMap(\.self)
    case .called(let call, let tag) where call.isRead:
      reads[CallName(client: observation.node, tag: tag)] = call
    case .finished(let finished):
      // Check only reads that were answered without a block. If a read was ordered in a block,
      // `compare` has already checked its result along with the block's other results.
      guard
        let call = reads.removeValue(forKey: CallName(client: observation.node, tag: finished.tag)),
        case .success(let outcome) = finished.result, !outcome.isOrdered,
        var state = recent.last(where: { $0.block == outcome.block })
      else { return }
      state.events = model.events
      // Members answer a read within the budget of their present epoch, which may be later than the
      // epoch of the state that they read. So accept a result that is right for any budget so far.
      for budget in [state.parameters.requestBudget] + budgets where outcome.results.count == 1 {
        state.parameters.requestBudget = budget
        if state.accepts(outcome.results[0], for: call, of: context.clients[finished.client]) {
          return
        }
      }
      findings.add(
        .state, at: observation, outcome.block,
        detail: "the result of a read isn't that of the model")
    default: break
    }
  }
}
