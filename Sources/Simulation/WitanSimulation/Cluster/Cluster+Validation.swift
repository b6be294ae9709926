import Witan
import WitanDraw

/// Applications that need time for validation, as those do that check claims. Offers and blocks are
/// answered after a delay, in any order; all other questions at once.
///
/// ```
///   .offer ─────┐               ┌─▶ .admitted or .declined
///   .validate ──┴─▶ delay ──────┴─▶ .validated
///                     └─ .withdraw ─▶ no response
/// ```
///
/// A block is delayed even if its requests were checked before: an immediate response would test
/// less.
extension Cluster {
  /// Delays the response to a question; returns false if it is answered at once.
  mutating func setAside(_ question: Question, at index: Int) -> Bool {
    guard let span = configuration.validationTime else { return false }
    switch question {
    case .offer, .validate: break
    case .withdraw(let digests):
      machines[index].cancelValidation(at: digests)
      return false
    default: return false
    }
    let validation = machines[index].beginValidation(at: question, taking: span)
    queue.schedule(.validated, node: index, number: validation.number, at: now + validation.span)
    return true
  }

  /// Responds to a question after its delay, unless it was withdrawn.
  mutating func endValidation(_ event: ScheduledEvent) {
    let index = event.node
    guard isAwake(index, for: event),
      let question = machines[index].validations.removeValue(forKey: event.number),
      let response = response(to: question, at: index)
    else { return }
    handle(.response(response), at: index)
  }
}

extension Machine {
  /// Starts to validate something; returns its number and duration.
  mutating func beginValidation(
    at question: Question, taking span: Distribution
  ) -> (number: UInt32, span: Micros) {
    lastValidation &+= 1
    validations[lastValidation] = question
    return (lastValidation, Micros(validationDraw.sample(span)))
  }

  /// Cancels the validation of requests and blocks.
  mutating func cancelValidation(at digests: [Digest]) {
    guard !validations.isEmpty else { return }
    let gone = Set(digests)
    validations = validations.filter { validation in
      switch validation.value {
      case .offer(let request): return !gone.contains(request.digest)
      case .validate(let block): return !gone.contains(block.digest)
      default: return true
      }
    }
  }
}
