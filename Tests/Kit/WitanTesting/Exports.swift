@_exported import PropertyKit
@_exported import Witan
@_exported import WitanCrypto
@_exported import WitanSimulation
