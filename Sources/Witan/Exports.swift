// Digests, keys and signatures are part of nearly all types here: one import is enough.
@_exported import WitanCrypto
