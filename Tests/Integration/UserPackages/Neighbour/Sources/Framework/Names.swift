// The names of types in web frameworks and other common libraries.
public struct Application { public init() {} }
public struct Client {}
public struct Counter {}
public struct Digest {}
public struct LogHandler {}
public struct Parameters {}
public struct Request {}
public struct Responder {}
public struct Response {}
public struct SHA256 {}
public struct Storage {}
public struct View {}
