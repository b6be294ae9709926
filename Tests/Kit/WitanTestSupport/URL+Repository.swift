import Foundation

extension URL {
  /// A file or folder of the repository that contains these tests.
  public init(inRepository path: String) {
    self = URL(filePath: #filePath).appending(path: "../../../../\(path)").standardized
  }
}
