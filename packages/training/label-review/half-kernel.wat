;; Sums float16 features in float32, four at a time.

(module
  (memory (export "memory") 0)

  ;; Adds the $count float16 values at $from to the float32 values at $to. $count is a positive multiple of 4.
  (func (export "addHalves") (param $to i32) (param $from i32) (param $count i32)
    (local $half v128) (local $magnitude v128) (local $value v128)
    (loop $vectors
      (local.set $half (v128.load16x4_u (local.get $from)))
      (local.set $magnitude (v128.and (local.get $half) (i32x4.splat (i32.const 0x7fff))))
      ;; The factor corrects the exponent's bias, also for subnormal numbers.
      (local.set $value (f32x4.mul (i32x4.shl (local.get $magnitude) (i32.const 13)) (f32x4.splat (f32.const 0x1p112))))
      ;; An infinity becomes NaN, and NaN stays so.
      (local.set $value (v128.or (local.get $value) (i32x4.gt_s (local.get $magnitude) (i32x4.splat (i32.const 0x7bff)))))
      (local.set $value (v128.or (local.get $value) (i32x4.shl (v128.xor (local.get $half) (local.get $magnitude)) (i32.const 16))))
      (v128.store (local.get $to) (f32x4.add (v128.load (local.get $to)) (local.get $value)))
      (local.set $to (i32.add (local.get $to) (i32.const 16)))
      (local.set $from (i32.add (local.get $from) (i32.const 8)))
      (br_if $vectors (local.tee $count (i32.sub (local.get $count) (i32.const 4)))))))
