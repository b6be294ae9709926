import Witan

/// Compares the engine's execution of the `MixedStore`, and the reads that clients accept, with
/// the `StoreModel`. ``StateChecker`` compares all machines with that one execution.
struct ModelChecker: Checker {
  var context: CheckerContext
  private(set) var findings = Findings()
  private(set) var model: StoreModel
  /// The model after each of the latest blocks.
  private var recent: [StoreModel] = []
  private var budgets: [UInt32] = []
  private var reads: [CallName: ClientCall] = [:]

  init(_ context: CheckerContext) {
    self.context = context
    model = StoreModel(context)
  }

  /// Takes the next block, and the application that has just executed it.
  mutating func compare(
    _ execution: Execution, by application: Deployment, _ observation: Observation
  ) {
    let expected = model.execute(execution)
    if recent.count == StateChecker.statesKept { recent.removeFirst() }
    recent.append(model)
    let results = application.output.replies.map { (try? CallResult.all(in: $0)) ?? [] }
    var fault: String?
    if let (found, wanted) = zip(results, expected).first(where: { $0 != $1.results }) {
      fault =
        "a request has the results \("\(found)".prefix(200)), not \("\(wanted.results)".prefix(200))"
    } else if application.output.costs != expected.map(\.cost) {
      fault = "the requests cost \(application.output.costs), not \(expected.map(\.cost))"
    } else if execution.isCheckpoint {
      fault = model.difference(to: application).map { "\($0) isn't that of the model" }
    }
    if let fault { findings.add(.state, at: observation, execution.sequence, detail: fault) }
  }

  mutating func observe(_ observation: Observation) {
    switch observation.event {
    case .report(.enteredEpoch(_, let members)):
      budgets += [members.parameters?.requestBudget].compactMap(\.self)
    case .called(let call, let tag) where call.isRead:
      reads[CallName(client: observation.node, tag: tag)] = call
    case .finished(let finished):
      // A read in a request was compared with the results of its block.
      guard
        let call = reads.removeValue(forKey: CallName(client: observation.node, tag: finished.tag)),
        case .success(let outcome) = finished.result, !outcome.isOrdered,
        var state = recent.last(where: { $0.block == outcome.block })
      else { return }
      // Members answer within the budget of their epoch, which may be later than the state's.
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
