/// A decided block, as an application sees it.
public struct BlockInput: Sendable {
  public var header: BlockHeader
  /// The requests to run, in order. Once the block's budget is used up, the remaining requests
  /// aren't run, and wait for a later block.
  public var requests: [Request]
  /// The new members and parameters, in the first block of an epoch.
  public var change: (members: [Member], parameters: Parameters)?
  /// Whether the members in `change` were chosen by a ``NetworkChange`` or a ``Succession``, and
  /// not by the application. An application that chooses members should then adopt them as its own
  /// choice.
  public var hasAppointedMembers = false
  /// The new members whose nodes aren't ready yet, and so hold up a pending change. An application
  /// that chooses members should stop naming one that stays in this list.
  public var awaitedMembers: [ReplicaID] = []
  package var requestBudget: Int
  package var blockBudget: Int
  var observer: Activity.Observer?
  /// Nil unless a history is being listed.
  var log: TransactionLog?

  /// Creates the input for a block. `parameters` gives the budgets of the block and of each
  /// request.
  public init(
    _ header: BlockHeader, requests: [Request] = [], under parameters: Parameters = Parameters()
  ) {
    self.header = header
    self.requests = requests
    requestBudget = Int(parameters.requestBudget)
    blockBudget = Int(parameters.blockBudget)
  }
}
