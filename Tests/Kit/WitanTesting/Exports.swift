@_exported import WitanPropertyKit
@_exported import Witan
@_exported import WitanCrypto
@_exported import WitanSimulation
