(set-info :witan-title "The arithmetic mean is no less than the geometric")
(set-info :witan-asserts unsat)
(set-info :notes "proved")
(set-logic QF_NRA)
; Of the squares of two numbers, so that the geometric mean is a product and no root.
(declare-const a Real)
(declare-const b Real)
(assert (< (/ (+ (* a a) (* b b)) 2.0) (* a b)))
