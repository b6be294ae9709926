import WitanClient

/// Adds a line to a guest book, and returns the names that its nodes give themselves.
public func sign(_ line: String, with client: ByteClient) async throws -> [String] {
  _ = try await client.submit(Array(line.utf8))
  return await client.ask("name").values.map { String(decoding: $0, as: UTF8.self) }
}
