import Witan

extension Statement {
  var words: String {
    "\(kind) for \(digest.short) at \(sequence) in view \(view) of epoch \(epoch)"
  }
}

extension Tracer.Output {
  var words: String {
    switch self {
    case .message(let message, _): "signs a \(message.signed?.statement.words ?? "message")"
    case .restart: "starts"
    case .record(.locked(let lock)):
      "locks block \(lock.header.digest.short) at \(lock.header.height) in view \(lock.view)"
    case .record(.decided(let certificate)): "decides by a \(certificate.statement.words)"
    case .record(.stable(let certificate)): "relies on a \(certificate.statement.words)"
    case .record(.leftView(let change)): "signs a \(change.statement.words)"
    case .record(.opened(let newView)): "enters by a \(newView.statement.words)"
    case .record(.rejoining): "votes again after it lost its journal"
    case .adopted(let position): "moves its window to \(position.low) in epoch \(position.epoch)"
    case .stands(let epoch, let low): "has its window at \(low) in epoch \(epoch)"
    case .executed(let header): "has executed block \(header.height)"
    case .installed(_, let sequence): "installs the state after block \(sequence)"
    case .reply(let statement):
      "sends a result of block \(statement.sequence) in epoch \(statement.epoch)"
    case .offered(let sequence, _): "is offered the state after block \(sequence)"
    case .fetches(let sequence): "fetches the state after block \(sequence)"
    case .fastRead(let epoch): "answers a fast read in epoch \(epoch)"
    case .record: "learns the end of an epoch"
    }
  }
}
