import Witan

extension FinalPhase {
  /// Sometimes has all members lose the same page for up to five minutes, during which their state transfers back
  /// off. One of them then gets it back, as from `witan node repair`, and a write must follow promptly.
  mutating func demandPromptRepair() throws {
    var draw = run.draw.split("lost page")
    // The members of a large network send too many statuses in such a time.
    guard draw.chance(0.1), run.cluster.machineCount <= 7 else { return }
    try wait(for: Micros(run.cluster.parameters.certificationDelay) + normalTimeout)
    let states = members.map {
      Journal.Recovery(run.cluster.machines[$0].disk.journal).foundation?.summary
    }
    guard let state = states.first ?? nil, states.allSatisfy({ $0 == state }),
      let repaired = draw.pick(members),
      let page = run.cluster.machines[repaired].disk.worker.store.page(state.applicationRoot)
    else { return }
    for node in members {
      run.cluster.crash(machine: node)
      run.cluster.machines[node].lose(page.digest)
      run.cluster.restart(machine: node)
    }
    // Long outages are slow to simulate, so they are rare.
    try wait(for: .seconds(draw.chance(0.2) ? draw.integer(in: 30...300) : 30))
    run.cluster.crash(machine: repaired)
    run.cluster.machines[repaired].disk.worker.store.pages[page.digest] = page
    run.cluster.restart(machine: repaired)
    try demandWrite(
      within: .seconds(5) + normalTimeout * UInt64(4 * members.count), "a page's repair")
  }
}
