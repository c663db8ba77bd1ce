;; Gradient quantization and summation kernels (docs/collective.md). Each loop processes eight elements per iteration,
;; with a scalar tail: with four, loop overhead would take half the time. Addresses and lengths are in bytes, and
;; lengths are multiples of the element size.

(module
  ;; The memory that the threads of one trainer share.
  (import "thread" "memory" (memory 1 65536 shared))

  ;; Bits of the largest magnitude: int32 & 0x7fffffff orders floats by size, infinity and NaN last.
  (func (export "largestMagnitude") (param $from i32) (param $bytes i32) (result i32)
    (local $end i32) (local $last i32) (local $largest v128) (local $mask v128) (local $single i32) (local $other i32)
    (local.set $mask (v128.const i32x4 0x7fffffff 0x7fffffff 0x7fffffff 0x7fffffff))
    (local.set $end (i32.add (local.get $from) (local.get $bytes)))
    (local.set $last (i32.add (local.get $from) (i32.and (local.get $bytes) (i32.const -32))))
    (if (i32.lt_u (local.get $from) (local.get $last)) (then (loop $next
      (local.set $largest (i32x4.max_u (local.get $largest) (i32x4.max_u
        (v128.and (local.get $mask) (v128.load (local.get $from)))
        (v128.and (local.get $mask) (v128.load offset=16 (local.get $from))))))
      (local.set $from (i32.add (local.get $from) (i32.const 32)))
      (br_if $next (i32.lt_u (local.get $from) (local.get $last))))))
    ;; Horizontal maximum: fold the upper two lanes into the lower two, then the second lane into the first.
    (local.set $largest (i32x4.max_u (local.get $largest)
      (i8x16.shuffle 8 9 10 11 12 13 14 15 0 1 2 3 4 5 6 7 (local.get $largest) (local.get $largest))))
    (local.set $largest (i32x4.max_u (local.get $largest)
      (i8x16.shuffle 4 5 6 7 0 1 2 3 12 13 14 15 8 9 10 11 (local.get $largest) (local.get $largest))))
    (local.set $single (i32x4.extract_lane 0 (local.get $largest)))
    (if (i32.lt_u (local.get $from) (local.get $end)) (then (loop $next
      (local.set $other (i32.and (i32.const 0x7fffffff) (i32.load (local.get $from))))
      (local.set $single
        (select (local.get $other) (local.get $single) (i32.gt_u (local.get $other) (local.get $single))))
      (local.set $from (i32.add (local.get $from) (i32.const 4)))
      (br_if $next (i32.lt_u (local.get $from) (local.get $end))))))
    (local.get $single))

  ;; to = roundHalfEven(from x factor). The factor is a power of two, so the product is exact, or else so small that it
  ;; rounds to 0 either way.
  (func (export "quantise") (param $from i32) (param $to i32) (param $bytes i32) (param $factor f32)
    (local $end i32) (local $last i32) (local $factors v128)
    (local.set $factors (f32x4.splat (local.get $factor)))
    (local.set $end (i32.add (local.get $from) (local.get $bytes)))
    (local.set $last (i32.add (local.get $from) (i32.and (local.get $bytes) (i32.const -32))))
    (if (i32.lt_u (local.get $from) (local.get $last)) (then (loop $next
      (v128.store (local.get $to)
        (i32x4.trunc_sat_f32x4_s (f32x4.nearest (f32x4.mul (v128.load (local.get $from)) (local.get $factors)))))
      (v128.store offset=16 (local.get $to) (i32x4.trunc_sat_f32x4_s
        (f32x4.nearest (f32x4.mul (v128.load offset=16 (local.get $from)) (local.get $factors)))))
      (local.set $from (i32.add (local.get $from) (i32.const 32)))
      (local.set $to (i32.add (local.get $to) (i32.const 32)))
      (br_if $next (i32.lt_u (local.get $from) (local.get $last))))))
    (if (i32.lt_u (local.get $from) (local.get $end)) (then (loop $next
      (i32.store (local.get $to)
        (i32.trunc_sat_f32_s (f32.nearest (f32.mul (f32.load (local.get $from)) (local.get $factor)))))
      (local.set $from (i32.add (local.get $from) (i32.const 4)))
      (local.set $to (i32.add (local.get $to) (i32.const 4)))
      (br_if $next (i32.lt_u (local.get $from) (local.get $end)))))))

  ;; to += roundHalfEven(from x factor): a further shard of the same member.
  (func (export "quantiseAdd") (param $from i32) (param $to i32) (param $bytes i32) (param $factor f32)
    (local $end i32) (local $last i32) (local $factors v128)
    (local.set $factors (f32x4.splat (local.get $factor)))
    (local.set $end (i32.add (local.get $from) (local.get $bytes)))
    (local.set $last (i32.add (local.get $from) (i32.and (local.get $bytes) (i32.const -32))))
    (if (i32.lt_u (local.get $from) (local.get $last)) (then (loop $next
      (v128.store (local.get $to) (i32x4.add (v128.load (local.get $to))
        (i32x4.trunc_sat_f32x4_s (f32x4.nearest (f32x4.mul (v128.load (local.get $from)) (local.get $factors))))))
      (v128.store offset=16 (local.get $to) (i32x4.add (v128.load offset=16 (local.get $to)) (i32x4.trunc_sat_f32x4_s
        (f32x4.nearest (f32x4.mul (v128.load offset=16 (local.get $from)) (local.get $factors))))))
      (local.set $from (i32.add (local.get $from) (i32.const 32)))
      (local.set $to (i32.add (local.get $to) (i32.const 32)))
      (br_if $next (i32.lt_u (local.get $from) (local.get $last))))))
    (if (i32.lt_u (local.get $from) (local.get $end)) (then (loop $next
      (i32.store (local.get $to) (i32.add (i32.load (local.get $to))
        (i32.trunc_sat_f32_s (f32.nearest (f32.mul (f32.load (local.get $from)) (local.get $factor))))))
      (local.set $from (i32.add (local.get $from) (i32.const 4)))
      (local.set $to (i32.add (local.get $to) (i32.const 4)))
      (br_if $next (i32.lt_u (local.get $from) (local.get $end)))))))

  ;; Unbiased stochastic rounding: to = (to and $kept) + nearest(from x factor + u), where u is one of 65,536 values in
  ;; [-1/2, 1/2) and depends only on the key and the element index. Each aligned group of eight elements shares four
  ;; consecutive counters, hashed with lowbias32 from https://github.com/skeeto/hash-prospector; the first four elements
  ;; use the low 16 bits. Adding 1.5 x 2^23 rounds and leaves the integer in the lowest bits; |integer| must be below
  ;; 2^22.
  (func (export "dither")
    (param $from i32) (param $to i32) (param $bytes i32) (param $factor f32) (param $key i32) (param $element i32) (param $kept i32)
    (local $end i32) (local $last i32) (local $single i32) (local $mixed v128) (local $count v128)
    (local $factors v128) (local $halves v128) (local $unit v128) (local $round v128) (local $all v128)
    (local.set $factors (f32x4.splat (local.get $factor)))
    (local.set $unit (f32x4.splat (f32.const 0x1p-16)))
    (local.set $halves (i32x4.splat (i32.const 0xffff)))
    (local.set $round (f32x4.splat (f32.const 0x1.8p23)))
    (local.set $all (i32x4.splat (local.get $kept)))
    (local.set $end (i32.add (local.get $from) (local.get $bytes)))
    (loop $next
      ;; Scalar path for the unaligned head and the tail.
      (if (i32.and (i32.lt_u (local.get $from) (local.get $end)) (i32.or
          (i32.ne (i32.and (local.get $element) (i32.const 7)) (i32.const 0))
          (i32.lt_u (i32.sub (local.get $end) (local.get $from)) (i32.const 32)))) (then
        (local.set $single (i32.add (local.get $key)
          (i32.or (i32.shl (i32.shr_u (local.get $element) (i32.const 3)) (i32.const 2)) (i32.and (local.get $element) (i32.const 3)))))
        (local.set $single (i32.mul (i32.const 0x7feb352d) (i32.xor (local.get $single) (i32.shr_u (local.get $single) (i32.const 16)))))
        (local.set $single (i32.mul (i32.const 0x846ca68b) (i32.xor (local.get $single) (i32.shr_u (local.get $single) (i32.const 15)))))
        (local.set $single (i32.xor (local.get $single) (i32.shr_u (local.get $single) (i32.const 16))))
        (local.set $single (i32.and (i32.const 0xffff)
          (i32.shr_u (local.get $single) (i32.shl (i32.and (local.get $element) (i32.const 4)) (i32.const 2)))))
        (i32.store (local.get $to) (i32.add (i32.and (i32.load (local.get $to)) (local.get $kept)) (i32.sub
          (i32.reinterpret_f32 (f32.add (f32.const 0x1.8p23) (f32.add
            (f32.mul (local.get $factor) (f32.load (local.get $from)))
            (f32.sub (f32.mul (f32.const 0x1p-16) (f32.convert_i32_s (local.get $single))) (f32.const 0.5)))))
          (i32.reinterpret_f32 (f32.const 0x1.8p23)))))
        (local.set $element (i32.add (local.get $element) (i32.const 1)))
        (local.set $from (i32.add (local.get $from) (i32.const 4)))
        (local.set $to (i32.add (local.get $to) (i32.const 4)))
        (br $next)))
      (local.set $last (i32.add (local.get $from) (i32.and (i32.sub (local.get $end) (local.get $from)) (i32.const -32))))
      (local.set $count (i32x4.add (v128.const i32x4 0 1 2 3)
        (i32x4.splat (i32.add (local.get $key) (i32.shr_u (local.get $element) (i32.const 1))))))
      (local.set $element (i32.add (local.get $element) (i32.shr_u (i32.sub (local.get $last) (local.get $from)) (i32.const 2))))
      (if (i32.lt_u (local.get $from) (local.get $last)) (then (loop $eight
        (local.set $mixed (i32x4.mul (i32x4.splat (i32.const 0x7feb352d))
          (v128.xor (local.get $count) (i32x4.shr_u (local.get $count) (i32.const 16)))))
        (local.set $mixed (i32x4.mul (i32x4.splat (i32.const 0x846ca68b))
          (v128.xor (local.get $mixed) (i32x4.shr_u (local.get $mixed) (i32.const 15)))))
        (local.set $mixed (v128.xor (local.get $mixed) (i32x4.shr_u (local.get $mixed) (i32.const 16))))
        (v128.store (local.get $to) (i32x4.add (v128.and (v128.load (local.get $to)) (local.get $all)) (i32x4.sub
          (f32x4.add (local.get $round) (f32x4.add
            (f32x4.mul (local.get $factors) (v128.load (local.get $from)))
            (f32x4.sub (f32x4.mul (local.get $unit) (f32x4.convert_i32x4_s (v128.and (local.get $mixed) (local.get $halves))))
              (f32x4.splat (f32.const 0.5)))))
          (local.get $round))))
        (v128.store offset=16 (local.get $to) (i32x4.add (v128.and (v128.load offset=16 (local.get $to)) (local.get $all)) (i32x4.sub
          (f32x4.add (local.get $round) (f32x4.add
            (f32x4.mul (local.get $factors) (v128.load offset=16 (local.get $from)))
            (f32x4.sub (f32x4.mul (local.get $unit) (f32x4.convert_i32x4_s (i32x4.shr_u (local.get $mixed) (i32.const 16))))
              (f32x4.splat (f32.const 0.5)))))
          (local.get $round))))
        (local.set $count (i32x4.add (local.get $count) (i32x4.splat (i32.const 4))))
        (local.set $from (i32.add (local.get $from) (i32.const 32)))
        (local.set $to (i32.add (local.get $to) (i32.const 32)))
        (br_if $eight (i32.lt_u (local.get $from) (local.get $last))))))
      (br_if $next (i32.lt_u (local.get $from) (local.get $end)))))

  ;; to = a + b, wrapping as int32 does; `to` may be one of them.
  (func (export "add") (param $a i32) (param $b i32) (param $to i32) (param $bytes i32)
    (local $end i32) (local $last i32)
    (local.set $end (i32.add (local.get $a) (local.get $bytes)))
    (local.set $last (i32.add (local.get $a) (i32.and (local.get $bytes) (i32.const -32))))
    (if (i32.lt_u (local.get $a) (local.get $last)) (then (loop $next
      (v128.store (local.get $to) (i32x4.add (v128.load (local.get $a)) (v128.load (local.get $b))))
      (v128.store offset=16 (local.get $to)
        (i32x4.add (v128.load offset=16 (local.get $a)) (v128.load offset=16 (local.get $b))))
      (local.set $a (i32.add (local.get $a) (i32.const 32)))
      (local.set $b (i32.add (local.get $b) (i32.const 32)))
      (local.set $to (i32.add (local.get $to) (i32.const 32)))
      (br_if $next (i32.lt_u (local.get $a) (local.get $last))))))
    (if (i32.lt_u (local.get $a) (local.get $end)) (then (loop $next
      (i32.store (local.get $to) (i32.add (i32.load (local.get $a)) (i32.load (local.get $b))))
      (local.set $a (i32.add (local.get $a) (i32.const 4)))
      (local.set $b (i32.add (local.get $b) (i32.const 4)))
      (local.set $to (i32.add (local.get $to) (i32.const 4)))
      (br_if $next (i32.lt_u (local.get $a) (local.get $end)))))))

  ;; Narrows int32 to int16; all values must fit. `bytes` is the length of `from`.
  (func (export "narrow") (param $from i32) (param $to i32) (param $bytes i32)
    (local $end i32) (local $last i32)
    (local.set $end (i32.add (local.get $from) (local.get $bytes)))
    (local.set $last (i32.add (local.get $from) (i32.and (local.get $bytes) (i32.const -32))))
    (if (i32.lt_u (local.get $from) (local.get $last)) (then (loop $next
      (v128.store (local.get $to)
        (i16x8.narrow_i32x4_s (v128.load (local.get $from)) (v128.load offset=16 (local.get $from))))
      (local.set $from (i32.add (local.get $from) (i32.const 32)))
      (local.set $to (i32.add (local.get $to) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $from) (local.get $last))))))
    (if (i32.lt_u (local.get $from) (local.get $end)) (then (loop $next
      (i32.store16 (local.get $to) (i32.load (local.get $from)))
      (local.set $from (i32.add (local.get $from) (i32.const 4)))
      (local.set $to (i32.add (local.get $to) (i32.const 2)))
      (br_if $next (i32.lt_u (local.get $from) (local.get $end)))))))

  ;; to = (a and $kept) + b, where b is int16; `to` may be a. `bytes` is the length of `to`.
  (func (export "addNarrow") (param $a i32) (param $b i32) (param $to i32) (param $bytes i32) (param $kept i32)
    (local $end i32) (local $last i32) (local $all v128)
    (local.set $all (i32x4.splat (local.get $kept)))
    (local.set $end (i32.add (local.get $to) (local.get $bytes)))
    (local.set $last (i32.add (local.get $to) (i32.and (local.get $bytes) (i32.const -32))))
    (if (i32.lt_u (local.get $to) (local.get $last)) (then (loop $next
      (v128.store (local.get $to) (i32x4.add (v128.and (local.get $all) (v128.load (local.get $a)))
        (v128.load16x4_s (local.get $b))))
      (v128.store offset=16 (local.get $to) (i32x4.add (v128.and (local.get $all) (v128.load offset=16 (local.get $a)))
        (v128.load16x4_s offset=8 (local.get $b))))
      (local.set $a (i32.add (local.get $a) (i32.const 32)))
      (local.set $b (i32.add (local.get $b) (i32.const 16)))
      (local.set $to (i32.add (local.get $to) (i32.const 32)))
      (br_if $next (i32.lt_u (local.get $to) (local.get $last))))))
    (if (i32.lt_u (local.get $to) (local.get $end)) (then (loop $next
      (i32.store (local.get $to)
        (i32.add (i32.and (local.get $kept) (i32.load (local.get $a))) (i32.load16_s (local.get $b))))
      (local.set $a (i32.add (local.get $a) (i32.const 4)))
      (local.set $b (i32.add (local.get $b) (i32.const 2)))
      (local.set $to (i32.add (local.get $to) (i32.const 4)))
      (br_if $next (i32.lt_u (local.get $to) (local.get $end)))))))

  ;; to = from x factor: integers in, floats out. The factor is a power of two, so only the conversion rounds.
  (func (export "dequantise") (param $from i32) (param $to i32) (param $bytes i32) (param $factor f32)
    (local $end i32) (local $last i32) (local $factors v128)
    (local.set $factors (f32x4.splat (local.get $factor)))
    (local.set $end (i32.add (local.get $from) (local.get $bytes)))
    (local.set $last (i32.add (local.get $from) (i32.and (local.get $bytes) (i32.const -32))))
    (if (i32.lt_u (local.get $from) (local.get $last)) (then (loop $next
      (v128.store (local.get $to)
        (f32x4.mul (f32x4.convert_i32x4_s (v128.load (local.get $from))) (local.get $factors)))
      (v128.store offset=16 (local.get $to)
        (f32x4.mul (f32x4.convert_i32x4_s (v128.load offset=16 (local.get $from))) (local.get $factors)))
      (local.set $from (i32.add (local.get $from) (i32.const 32)))
      (local.set $to (i32.add (local.get $to) (i32.const 32)))
      (br_if $next (i32.lt_u (local.get $from) (local.get $last))))))
    (if (i32.lt_u (local.get $from) (local.get $end)) (then (loop $next
      (f32.store (local.get $to) (f32.mul (f32.convert_i32_s (i32.load (local.get $from))) (local.get $factor)))
      (local.set $from (i32.add (local.get $from) (i32.const 4)))
      (local.set $to (i32.add (local.get $to) (i32.const 4)))
      (br_if $next (i32.lt_u (local.get $from) (local.get $end))))))))
