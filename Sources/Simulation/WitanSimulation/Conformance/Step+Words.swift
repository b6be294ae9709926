import Witan
import WitanEvents

extension Statement {
  /// The digest of a view-change or a new-view is that of its body, and would mean nothing to a reader.
  var words: String {
    let place = "view \(view)\(epoch == 0 ? "" : " of epoch \(epoch)")"
    return switch kind {
    case .viewChange, .newView: "\(kind.name) for \(place)"
    case .checkpoint: "vote for the checkpoint \(digest.short) at #\(sequence)"
    case .status: "status in \(place)"
    default: "\(kind.name) for \(digest.short) at #\(sequence) in \(place)"
    }
  }
}

extension Tracer.Output {
  var words: String {
    switch self {
    case .message(let message, _): "signs a \(message.signed?.statement.words ?? "message")"
    case .restart: "starts"
    case .record(.locked(let lock)):
      "locks \(lock.header.digest.short) at #\(lock.header.height) in view \(lock.view)"
    case .record(.decided(let certificate)):
      "decides \(certificate.digest.short) at #\(certificate.sequence) on commits of view \(certificate.view)"
    case .record(.stable(let certificate)):
      "adopts the checkpoint \(certificate.summary.digest.short) at #\(certificate.sequence)"
    case .record(.leftView(let change)): "signs a \(change.statement.words)"
    case .record(.opened(let newView)): "accepts a \(newView.statement.words)"
    case .record(.rejoining): "votes again after it lost its journal"
    case .adopted(let position): "moves its window to #\(position.low) in epoch \(position.epoch)"
    case .stands(let epoch, let low): "has its window at #\(low) in epoch \(epoch)"
    case .executed(let header): "has executed #\(header.height)"
    case .installed(_, let sequence): "installs the state after #\(sequence)"
    case .reply(let statement):
      "sends a result of #\(statement.sequence) in epoch \(statement.epoch)"
    case .offered(let sequence, _): "is offered the state after #\(sequence)"
    case .fetches(let sequence): "fetches the state after #\(sequence)"
    case .fastRead(let epoch): "answers a fast read in epoch \(epoch)"
    case .record: "learns the end of an epoch"
    }
  }
}
