import WitanLaboratory
import WitanLedgerSimulation
import WitanSimulation
import WitanText

extension Laboratory.ClaimApplication {
  package static let ledger = Self(.ledger) { run in
    guard let ledger = run.bestLedger, let validators = try? ledger.validators() else { return nil }
    return ValidatorList(validators, floor: ledger.economy.accuracyFloor).records
  }
}
