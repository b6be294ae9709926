@_exported import Witan
@_exported import WitanCrypto
@_exported import WitanPropertyKit
@_exported import WitanSimulation
