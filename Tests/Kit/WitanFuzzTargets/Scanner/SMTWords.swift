/// Words of SMT-LIB, including commands that scripts may not use.
enum SMTWords {
  static let all: [[UInt8]] = (admitted + refused).map { Array($0.utf8) }

  /// Valid scripts that use all kinds of expressions.
  static let scripts: [[UInt8]] = [
    "(declare-const x Int)\n(assert (exists ((y Int)) (= (* y y) (+ x 1))))\n(check-sat)\n",
    "(declare-const a (Array Int (_ BitVec 8)))\n(assert (= (select (store a 1 #x0f) 2) #x01))\n",
  ].map { Array($0.utf8) }

  private static let admitted = [
    "(declare-const x Int)", "(declare-fun f (Int) Bool)", "(define-fun g ((a Int)) Int ",
    "(define-fun-rec h ((n Int)) Int ", "(define-sort S () Int)", "(declare-sort T 0)",
    "(declare-datatype L ((nil) (cons (head Int) (tail L))))", "(assert ", "(check-sat)", "(exit)",
    "(set-logic ALL)", "(set-info :status unsat)", "(set-info :witan-title \"",
    "(forall ((y Int)) ",
    "(exists ((y Int)) ", "(let ((z 1)) ", "(! ", ":named n", ":pattern (", "(_ BitVec 8)", "#x0f",
    "#b01", "(as const (Array Int Int))", "(match l ((nil true) ((cons h t) false)))", "(ite ",
    "(select a 1)", "(store a 1 2)", "(= ", "(and ", "(or ", "(not ", "(+ ", "(distinct ", "1.5",
    "|a b|", "\"a \"\"b\"\" c\"", ";\n", "true", "false", "Int", "Bool", "Real", "String",
    "(concat ", "(_ bv3 64)", "((_ repeat 9) ", "(str.in_re ", "(str.to_re ", "((_ re.^ 9) ",
  ]

  private static let refused = [
    "(set-option :regular-output-channel \"", "(set-option :diagnostic-output-channel \"",
    "(set-option :produce-models true)", "(echo \"", "(get-model)", "(get-info :version)",
    "(get-value (", "(eval ", "(simplify ", "(include \"", "(push 1)", "(pop 1)", "(reset)",
    "(check-sat-using ", "(apply ", "(labels)", "(help)", "(display ", "(dbg-", "(query ",
    "(model-add ", "(minimize ", "|", "\\", "\u{0}", "(get-proof)", "(rule ", "(declare-rel ",
  ]
}
