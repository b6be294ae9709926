@testable import Witan

extension ManualCluster {
  /// Has a faulty member vote like a correct one for all proposals and states, and do nothing else.
  mutating func cooperate(as member: Int) {
    run()
    while !intercepted.isEmpty {
      let envelopes = intercepted.filter { $0.to == member }
      intercepted = []
      for envelope in envelopes {
        switch envelope.message {
        case .prePrepare(let proposal):
          for to in correct {
            send(prepare(proposal.body, by: member, view: proposal.statement.view), to: to)
            send(commit(proposal.body, by: member, view: proposal.statement.view), to: to)
          }
        case .checkpoint(let vote) where envelope.from == correct[0]:
          for to in correct { send(.checkpoint(sign(vote.statement, by: member)), to: to) }
        default: break
        }
      }
      run()
    }
  }
}
