;; Optimizer kernels for a block of at most 4096 elements of a tensor. Arithmetic is float64, rounded to float32 once on
;; storing, and follows the operation order of optimizers.ts and update-rule.ts, so results are bitwise identical to
;; plain JavaScript. Reductions are scalar, because the order of additions affects the result. The memory layout is:
;; values, L2-SP anchors, two slots (4 bytes per element), the gradient (8 bytes), integer sums. $end is the end of the
;; values; two-lane loops may overrun it by one element.

(module
  (memory (export "memory") 2 2)

  ;; gradient = float32(sum x scale / weight); the sums start at byte offset $lead in their buffer.
  (func (export "readGradient") (param $end i32) (param $lead i32) (param $scale f64) (param $weight f64)
    (local $at i32)
    (loop $next
      (v128.store offset=65536 (i32.shl (local.get $at) (i32.const 1))
        (f64x2.promote_low_f32x4 (f32x4.demote_f64x2_zero
          (f64x2.div
            (f64x2.mul (f64x2.convert_low_i32x4_s (v128.load64_zero offset=98304 (i32.add (local.get $at) (local.get $lead)))) (f64x2.splat (local.get $scale)))
            (f64x2.splat (local.get $weight))))))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; gradient = sum / weight, for sums that are float32.
  (func (export "readFloats") (param $end i32) (param $lead i32) (param $weight f64)
    (local $at i32)
    (loop $next
      (v128.store offset=65536 (i32.shl (local.get $at) (i32.const 1))
        (f64x2.div
          (f64x2.promote_low_f32x4 (v128.load64_zero offset=98304 (i32.add (local.get $at) (local.get $lead))))
          (f64x2.splat (local.get $weight))))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; gradient += l2 w + l2sp (w - anchor); returns penalty + l2 w w + l2sp (w - anchor) (w - anchor)
  (func (export "addPenalties") (param $end i32) (param $l2 f64) (param $l2sp f64) (param $penalty f64) (result f64)
    (local $at i32) (local $w f64) (local $away f64) (local $place i32)
    (loop $next
      (local.set $w (f64.promote_f32 (f32.load (local.get $at))))
      (local.set $away (f64.sub (local.get $w) (f64.promote_f32 (f32.load offset=16384 (local.get $at)))))
      (local.set $place (i32.shl (local.get $at) (i32.const 1)))
      (f64.store offset=65536 (local.get $place)
        (f64.add
          (f64.add (f64.load offset=65536 (local.get $place)) (f64.mul (local.get $l2) (local.get $w)))
          (f64.mul (local.get $l2sp) (local.get $away))))
      (local.set $penalty (f64.add (local.get $penalty)
        (f64.add
          (f64.mul (f64.mul (local.get $l2) (local.get $w)) (local.get $w))
          (f64.mul (f64.mul (local.get $l2sp) (local.get $away)) (local.get $away)))))
      (local.set $at (i32.add (local.get $at) (i32.const 4)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end))))
    (local.get $penalty))

  ;; Returns sum + the gradient's squares.
  (func (export "addSquares") (param $end i32) (param $sum f64) (result f64)
    (local $at i32) (local $g f64)
    (loop $next
      (local.set $g (f64.load offset=65536 (i32.shl (local.get $at) (i32.const 1))))
      (local.set $sum (f64.add (local.get $sum) (f64.mul (local.get $g) (local.get $g))))
      (local.set $at (i32.add (local.get $at) (i32.const 4)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end))))
    (local.get $sum))

  (func (export "clip") (param $end i32) (param $factor f64)
    (local $at i32) (local $place i32)
    (loop $next
      (local.set $place (i32.shl (local.get $at) (i32.const 1)))
      (v128.store offset=65536 (local.get $place)
        (f64x2.mul (v128.load offset=65536 (local.get $place)) (f64x2.splat (local.get $factor))))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; Bit pattern of the largest magnitude, with infinity and NaN highest. Reads up to three elements past $end.
  (func (export "largestMagnitude") (param $from i32) (param $end i32) (result i32)
    (local $largest v128)
    (loop $next
      (local.set $largest (i32x4.max_u (local.get $largest)
        (v128.and (v128.const i32x4 0x7fffffff 0x7fffffff 0x7fffffff 0x7fffffff) (v128.load (local.get $from)))))
      (local.set $from (i32.add (local.get $from) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $from) (local.get $end))))
    (local.set $largest (i32x4.max_u (local.get $largest)
      (i8x16.shuffle 8 9 10 11 12 13 14 15 0 1 2 3 4 5 6 7 (local.get $largest) (local.get $largest))))
    (select (i32x4.extract_lane 0 (local.get $largest)) (i32x4.extract_lane 1 (local.get $largest))
      (i32.gt_u (i32x4.extract_lane 0 (local.get $largest)) (i32x4.extract_lane 1 (local.get $largest)))))

  ;; The optimizers process two elements at a time. All end with w = w - step - decay w.

  (func (export "sgd") (param $end i32) (param $rate f64) (param $decay f64)
    (local $at i32) (local $w v128)
    (loop $next
      (local.set $w (f64x2.promote_low_f32x4 (v128.load64_zero (local.get $at))))
      (v128.store64_lane 0 (local.get $at) (f32x4.demote_f64x2_zero
        (f64x2.sub
          (f64x2.sub
            (local.get $w)
            (f64x2.mul
              (f64x2.splat (local.get $rate)) (v128.load offset=65536 (i32.shl (local.get $at) (i32.const 1)))))
          (f64x2.mul (f64x2.splat (local.get $decay)) (local.get $w)))))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; v = momentum v - rate g; step = -v, with $nesterov -(momentum v - rate g)
  (func (export "momentum")
    (param $end i32) (param $momentum f64) (param $nesterov i32) (param $rate f64) (param $decay f64)
    (local $at i32) (local $w v128) (local $step v128) (local $v v128)
    (loop $next
      (local.set $w (f64x2.promote_low_f32x4 (v128.load64_zero (local.get $at))))
      (local.set $step (f64x2.mul
        (f64x2.splat (local.get $rate)) (v128.load offset=65536 (i32.shl (local.get $at) (i32.const 1)))))
      (local.set $v (f64x2.sub
        (f64x2.mul
          (f64x2.splat (local.get $momentum))
          (f64x2.promote_low_f32x4 (v128.load64_zero offset=32768 (local.get $at))))
        (local.get $step)))
      (v128.store64_lane offset=32768 0 (local.get $at) (f32x4.demote_f64x2_zero (local.get $v)))
      (if (local.get $nesterov) (then
        (local.set $v (f64x2.sub (f64x2.mul (f64x2.splat (local.get $momentum)) (local.get $v)) (local.get $step)))))
      (v128.store64_lane 0 (local.get $at) (f32x4.demote_f64x2_zero
        (f64x2.sub
          (f64x2.add (local.get $w) (local.get $v))
          (f64x2.mul (f64x2.splat (local.get $decay)) (local.get $w)))))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; m = beta1 m + (1 - beta1) g; v = beta2 v + share g g; step = rate m / (sqrt v + epsilon)
  (func (export "adam")
    (param $end i32) (param $beta1 f64) (param $beta2 f64) (param $share f64) (param $epsilon f64)
    (param $rate f64) (param $decay f64)
    (local $at i32) (local $w v128) (local $g v128) (local $m v128) (local $v v128)
    (loop $next
      (local.set $w (f64x2.promote_low_f32x4 (v128.load64_zero (local.get $at))))
      (local.set $g (v128.load offset=65536 (i32.shl (local.get $at) (i32.const 1))))
      (local.set $m (f64x2.add
        (f64x2.mul
          (f64x2.splat (local.get $beta1))
          (f64x2.promote_low_f32x4 (v128.load64_zero offset=32768 (local.get $at))))
        (f64x2.mul (f64x2.splat (f64.sub (f64.const 1) (local.get $beta1))) (local.get $g))))
      (local.set $v (f64x2.add
        (f64x2.mul
          (f64x2.splat (local.get $beta2))
          (f64x2.promote_low_f32x4 (v128.load64_zero offset=49152 (local.get $at))))
        (f64x2.mul
          (f64x2.mul (f64x2.splat (local.get $share)) (local.get $g)) (local.get $g))))
      (v128.store64_lane offset=32768 0 (local.get $at) (f32x4.demote_f64x2_zero (local.get $m)))
      (v128.store64_lane offset=49152 0 (local.get $at) (f32x4.demote_f64x2_zero (local.get $v)))
      (v128.store64_lane 0 (local.get $at) (f32x4.demote_f64x2_zero
        (f64x2.sub
          (f64x2.sub
            (local.get $w)
            (f64x2.div
              (f64x2.mul (f64x2.splat (local.get $rate)) (local.get $m))
              (f64x2.add (f64x2.sqrt (local.get $v)) (f64x2.splat (local.get $epsilon)))))
          (f64x2.mul (f64x2.splat (local.get $decay)) (local.get $w)))))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; v = rho v + share g g; step = rate g / sqrt(v + epsilon), with $momentum above 0 + momentum (the last step)
  (func (export "rmsprop")
    (param $end i32) (param $rho f64) (param $share f64) (param $epsilon f64) (param $momentum f64)
    (param $rate f64) (param $decay f64)
    (local $at i32) (local $w v128) (local $g v128) (local $v v128) (local $step v128)
    (loop $next
      (local.set $w (f64x2.promote_low_f32x4 (v128.load64_zero (local.get $at))))
      (local.set $g (v128.load offset=65536 (i32.shl (local.get $at) (i32.const 1))))
      (local.set $v (f64x2.add
        (f64x2.mul
          (f64x2.splat (local.get $rho))
          (f64x2.promote_low_f32x4 (v128.load64_zero offset=32768 (local.get $at))))
        (f64x2.mul (f64x2.mul (f64x2.splat (local.get $share)) (local.get $g)) (local.get $g))))
      (v128.store64_lane offset=32768 0 (local.get $at) (f32x4.demote_f64x2_zero (local.get $v)))
      (local.set $step (f64x2.div
        (f64x2.mul (f64x2.splat (local.get $rate)) (local.get $g))
        (f64x2.sqrt (f64x2.add (local.get $v) (f64x2.splat (local.get $epsilon))))))
      (if (f64.gt (local.get $momentum) (f64.const 0)) (then
        (local.set $step (f64x2.add
          (local.get $step)
          (f64x2.mul
            (f64x2.splat (local.get $momentum))
            (f64x2.promote_low_f32x4 (v128.load64_zero offset=49152 (local.get $at))))))
        (v128.store64_lane offset=49152 0 (local.get $at) (f32x4.demote_f64x2_zero (local.get $step)))))
      (v128.store64_lane 0 (local.get $at) (f32x4.demote_f64x2_zero
        (f64x2.sub
          (f64x2.sub (local.get $w) (local.get $step))
          (f64x2.mul (f64x2.splat (local.get $decay)) (local.get $w)))))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end))))))
