// An application needs the client's and the core's types as well: one import is enough.
@_exported import WitanClient
