// A server needs the types of applications and clients as well.
@_exported import WitanClient

@_exported import struct Witan.Succession
