// Digests, keys, signatures and the state are part of nearly all types here: one import is enough.
@_exported import WitanCrypto
@_exported import WitanState
