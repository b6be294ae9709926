import WitanClient

/// Adds a line to a guest book, and returns the names that its nodes give themselves.
public func sign<App>(_ line: String, with client: ApplicationClient<App>) async throws -> [String]
where App.Command == [UInt8] {
  _ = try await client.submit(Array(line.utf8))
  return await client.askNodes("name").values.map { String(decoding: $0, as: UTF8.self) }
}
