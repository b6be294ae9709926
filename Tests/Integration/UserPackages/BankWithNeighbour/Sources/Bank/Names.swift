import Foundation
import Framework
import WitanClient
import WitanProgram

/// Compiles only if none of these names is ambiguous.
typealias Names = (
  Request, Response, Client, Storage, Digest, Parameters, View, SHA256, Counter, LogHandler,
  Responder, Timer, Host, WitanError, PublicKey
)

func makeWebApplication() -> Application { Application() }
