; clocks.smt2 - bounded clock drift implies the axioms `leaseEnds` and `drift` of raft.model.
; `leader` and `voter` give the two clocks' readings at an instant of true time.
(set-logic QF_UFLRA)
(declare-fun leader (Real) Real)
(declare-fun voter (Real) Real)
(declare-const lease Real)

; The assumption: no clock goes back, and the leader's runs at least 9/10 as fast as the voter's.
(define-fun driftIsBounded ((a Real) (b Real)) Bool
  (=> (<= a b) (and (<= (voter a) (voter b)) (<= (* 0.9 (- (voter b) (voter a))) (- (leader b) (leader a))))))

(define-fun leaseRuns ((from Real) (to Real)) Bool (< (- (leader to) (leader from)) (* 0.9 lease)))
(define-fun promiseRuns ((from Real) (to Real)) Bool (< (- (voter to) (voter from)) lease))

(declare-const w Real)
(declare-const w2 Real)
(declare-const w3 Real)
(assert (and (driftIsBounded w w2) (driftIsBounded w2 w3)))
(assert (not (and (=> (and (<= w2 w3) (leaseRuns w w3)) (leaseRuns w w2))
                  (=> (and (<= w w2) (<= w2 w3) (leaseRuns w w3)) (promiseRuns w2 w3)))))
