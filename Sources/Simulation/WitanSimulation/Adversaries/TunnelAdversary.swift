import Witan

/// An adversary that also changes the frames in which members forward calls and their responses.
/// Those frames aren't public API, so this isn't a part of ``Adversary``.
protocol TunnelAdversary: Adversary {
  /// Called when the machine sends a frame to other members, or to a client for which it forwards.
  /// Returns the frames to send instead.
  mutating func replaceFrame(_ frame: TunnelFrame, _ context: inout AdversaryContext)
    -> [TunnelFrame]
}

extension Adversary {
  /// Returns the frames that any adversary sends in place of `frame`.
  mutating func frames(insteadOf frame: TunnelFrame, _ context: inout AdversaryContext)
    -> [TunnelFrame]
  {
    guard var adversary = self as? any TunnelAdversary else { return [frame] }
    let frames = adversary.replaceFrame(frame, &context)
    self = adversary as? Self ?? self
    return frames
  }
}
