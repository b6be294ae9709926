// Prints one line of JSON for each place in the given files at which a mutant can be planted.
//
// A place has some variants. Each is a text to insert before the place and one to insert after it,
// in which # stands for the mutant's number. They call the functions of Switches.swift.
import Foundation
import SwiftOperators
import SwiftParser
import SwiftSyntax

struct Variant: Encodable {
  let change: String
  let before: String
  var after = ")"
}

struct Site: Encodable {
  let file: String
  let line: Int
  let start: Int
  let end: Int
  let text: String
  let variants: [Variant]
}

final class SiteFinder: SyntaxVisitor {
  private let file: String
  private let lines: SourceLocationConverter
  private var conditions: Set<SyntaxIdentifier> = []
  private(set) var sites: [Site] = []

  init(_ file: String, _ tree: SourceFileSyntax) {
    self.file = file
    lines = SourceLocationConverter(fileName: file, tree: tree)
    super.init(viewMode: .sourceAccurate)
  }

  private func add(_ node: some SyntaxProtocol, _ variants: [Variant]) {
    let start = node.positionAfterSkippingLeadingTrivia
    sites.append(
      Site(
        file: file, line: lines.location(for: start).line, start: start.utf8Offset,
        end: node.endPositionBeforeTrailingTrivia.utf8Offset, text: node.trimmedDescription,
        variants: variants))
  }

  /// The expression gets another value, which counts as a change only if the two differ.
  private func value(_ wrong: String) -> Variant {
    Variant(change: "becomes \(wrong)", before: "mutant(#, ", after: ", \(wrong))")
  }

  /// The same for a value that may not be computed unless the mutant is on, because it could trap.
  private func lazyValue(_ wrong: String) -> Variant {
    Variant(change: "becomes \(wrong)", before: "(isMutated(#) ? \(wrong) : ")
  }

  // MARK: Code that is left alone

  override func visit(_ node: IfConfigClauseSyntax) -> SyntaxVisitorContinueKind {
    let test = node.condition?.trimmedDescription ?? ""
    if !test.contains("Darwin"), !test.contains("macOS"), let body = node.elements { walk(body) }
    return .skipChildren
  }

  override func visit(_ node: AttributeSyntax) -> SyntaxVisitorContinueKind { .skipChildren }
  override func visit(_ node: EnumCaseDeclSyntax) -> SyntaxVisitorContinueKind { .skipChildren }

  private func isAssertion(_ call: FunctionCallExprSyntax) -> Bool {
    ["assert", "precondition", "fatalError"].contains(
      where: call.calledExpression.trimmedDescription.hasPrefix)
  }

  // MARK: Conditions

  override func visitPost(_ node: ConditionElementSyntax) {
    node.condition.as(ExprSyntax.self).map(addCondition)
  }

  override func visitPost(_ node: WhereClauseSyntax) { addCondition(node.condition) }
  override func visitPost(_ node: TernaryExprSyntax) { addCondition(node.condition) }

  /// Each operand of && and || is a place of its own.
  private func addCondition(_ node: ExprSyntax) {
    if let inner = node.as(TryExprSyntax.self) { return addCondition(inner.expression) }
    if let group = node.as(TupleExprSyntax.self)?.elements, group.count == 1 {
      return group.forEach { addCondition($0.expression) }
    }
    let symbol = node.as(InfixOperatorExprSyntax.self)?.operator.trimmedDescription
    guard symbol != "&&", symbol != "||", !node.is(BooleanLiteralExprSyntax.self),
      conditions.insert(node.id).inserted
    else { return }
    let negated = Variant(change: "is negated", before: "(isMutated(#) != (", after: "))")
    add(node, [value("true"), value("false"), negated])
  }

  // MARK: Arithmetic

  override func visitPost(_ node: InfixOperatorExprSyntax) {
    let symbol = node.operator.trimmedDescription
    let left = node.leftOperand.trimmedDescription
    let right = node.rightOperand.trimmedDescription
    if let other = ["<": "<=", "<=": "<", ">": ">=", ">=": ">"][symbol] {
      addCondition(ExprSyntax(node))
      return add(node, [value("\(left) \(other) \(right)")])
    }
    switch symbol {
    case "&&", "||": [node.leftOperand, node.rightOperand].forEach(addCondition)
    case "==", "!=": addCondition(ExprSyntax(node))
    case "+", "-":
      guard !node.description.contains("\"") else { return }
      let whole = node.trimmedDescription
      add(node, (right == "1" ? [left] : ["\(whole) + 1", "\(whole) - 1"]).map(lazyValue))
    default: break
    }
  }

  override func visitPost(_ node: MemberAccessExprSyntax) {
    guard ["next", "previous"].contains(node.declName.baseName.text), let base = node.base,
      node.keyPathInParent != \FunctionCallExprSyntax.calledExpression
    else { return }
    add(node, [lazyValue(base.trimmedDescription)])
  }

  override func visit(_ node: FunctionCallExprSyntax) -> SyntaxVisitorContinueKind {
    if isAssertion(node) { return .skipChildren }
    let swapped = ["min": "max", "max": "min", "Swift.min": "Swift.max", "Swift.max": "Swift.min"]
    if let other = swapped[node.calledExpression.trimmedDescription], node.arguments.count > 1 {
      add(node, [value("\(other)(\(node.arguments.trimmedDescription))")])
    }
    return .visitChildren
  }

  // MARK: Statements

  override func visitPost(_ item: CodeBlockItemSyntax) {
    guard var node = item.item.as(ExprSyntax.self) else { return }
    while let inner = node.as(TryExprSyntax.self)?.expression
      ?? node.as(AwaitExprSyntax.self)?.expression
    { node = inner }
    if let call = node.as(FunctionCallExprSyntax.self) {
      let isInitialiser = call.calledExpression.trimmedDescription.hasSuffix(".init")
      guard !isAssertion(call), !isInitialiser, !mayBeValue(item) else { return }
    } else {
      guard let symbol = node.as(InfixOperatorExprSyntax.self)?.operator.trimmedDescription,
        symbol.hasSuffix("="), !["==", "!=", "<=", ">="].contains(symbol)
      else { return }
      let ancestors = sequence(first: Syntax(item), next: \.parent)
      if symbol == "=", ancestors.contains(where: { $0.is(InitializerDeclSyntax.self) }) { return }
    }
    add(item.item, [Variant(change: "is deleted", before: "if !isMutated(#) { ", after: " }")])
  }

  /// Whether a call may be the value of a function, a closure, or an `if` or `switch` expression.
  private func mayBeValue(_ item: CodeBlockItemSyntax) -> Bool {
    guard let block = item.parent, block.children(viewMode: .sourceAccurate).count == 1 else {
      return false
    }
    for node in sequence(first: block, next: \.parent) {
      if let outer = node.as(CodeBlockItemSyntax.self) { return mayBeValue(outer) }
      if let function = node.as(FunctionDeclSyntax.self) {
        return function.signature.returnClause != nil
      }
      if let accessor = node.as(AccessorDeclSyntax.self) {
        return accessor.accessorSpecifier.text == "get"
      }
      switch node.kind {
      case .forStmt, .whileStmt, .repeatStmt, .guardStmt, .deferStmt, .doStmt, .initializerDecl,
        .deinitializerDecl:
        return false
      case .closureExpr, .accessorBlock, .initializerClause, .returnStmt, .infixOperatorExpr:
        return true
      default: continue
      }
    }
    return true
  }
}

for file in CommandLine.arguments.dropFirst() {
  let parsed = Parser.parse(source: try String(contentsOfFile: file, encoding: .utf8))
  let tree = OperatorTable.standardOperators.foldAll(parsed) { _ in }.cast(SourceFileSyntax.self)
  let finder = SiteFinder(file, tree)
  finder.walk(tree)
  for site in finder.sites { print(String(decoding: try JSONEncoder().encode(site), as: UTF8.self)) }
}
