// A service runs a node, and its methods return JSON.
@_exported import WitanNode

@_exported import enum WitanText.JSON
