// The application of default scenarios.
@_exported import WitanStore
