// A client needs the core's types as well: one import is enough.
@_exported import Witan
