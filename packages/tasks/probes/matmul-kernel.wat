;; The inner loops of the probes' matrix products. WebAssembly fuses no multiplication with an addition, so the sums are
;; bitwise identical on every CPU.
;;
;; Both functions multiply the rows at $a with those at $b, in tiles of 2 x 4 sums, which with their operands fill the vector
;; registers of x64. The row counts are positive multiples of 4. Addresses, strides and $length, the part of a row that is
;; multiplied, are in bytes. $length is a positive multiple of 16.

(module
  (memory (export "memory") 0)

  ;; Adds $sign x a·bᵀ to the matrix at $out, all in float64.
  (func (export "addProducts")
    (param $out i32) (param $outStride i32) (param $a i32) (param $aRows i32) (param $b i32) (param $bRows i32)
    (param $stride i32) (param $length i32) (param $sign f64)
    (local $column i32) (local $i i32) (local $j i32) (local $end i32) (local $at i32) (local $twoRows i32) (local $threeRows i32)
    (local $x v128) (local $x0 v128) (local $x1 v128) (local $x2 v128) (local $x3 v128)
    (local $y v128) (local $y0 v128) (local $y1 v128) (local $y2 v128) (local $y3 v128) (local $value v128)
    (local.set $twoRows (i32.mul (local.get $stride) (i32.const 2)))
    (local.set $threeRows (i32.mul (local.get $stride) (i32.const 3)))
    (loop $rows
      (local.set $column (i32.const 0))
      (loop $columns
        (local.set $x0 (local.tee $x1 (local.tee $x2 (local.tee $x3 (v128.const i64x2 0 0)))))
        (local.set $y0 (local.tee $y1 (local.tee $y2 (local.tee $y3 (v128.const i64x2 0 0)))))
        (local.set $i (local.get $a))
        (local.set $j (i32.add (local.get $b) (i32.mul (local.get $column) (local.get $stride))))
        (local.set $end (i32.add (local.get $a) (local.get $length)))
        (loop $vectors
          (local.set $x (v128.load (local.get $i)))
          (local.set $y (v128.load (i32.add (local.get $i) (local.get $stride))))
          (local.set $value (v128.load (local.get $j)))
          (local.set $x0 (f64x2.add (local.get $x0) (f64x2.mul (local.get $x) (local.get $value))))
          (local.set $y0 (f64x2.add (local.get $y0) (f64x2.mul (local.get $y) (local.get $value))))
          (local.set $value (v128.load (i32.add (local.get $j) (local.get $stride))))
          (local.set $x1 (f64x2.add (local.get $x1) (f64x2.mul (local.get $x) (local.get $value))))
          (local.set $y1 (f64x2.add (local.get $y1) (f64x2.mul (local.get $y) (local.get $value))))
          (local.set $value (v128.load (i32.add (local.get $j) (local.get $twoRows))))
          (local.set $x2 (f64x2.add (local.get $x2) (f64x2.mul (local.get $x) (local.get $value))))
          (local.set $y2 (f64x2.add (local.get $y2) (f64x2.mul (local.get $y) (local.get $value))))
          (local.set $value (v128.load (i32.add (local.get $j) (local.get $threeRows))))
          (local.set $x3 (f64x2.add (local.get $x3) (f64x2.mul (local.get $x) (local.get $value))))
          (local.set $y3 (f64x2.add (local.get $y3) (f64x2.mul (local.get $y) (local.get $value))))
          (local.set $j (i32.add (local.get $j) (i32.const 16)))
          (br_if $vectors (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 16))) (local.get $end))))
        (local.set $at (i32.add (local.get $out) (i32.shl (local.get $column) (i32.const 3))))
        (call $addSums (local.get $at) (local.get $x0) (local.get $x1) (local.get $x2) (local.get $x3) (local.get $sign))
        (call $addSums (i32.add (local.get $at) (local.get $outStride))
          (local.get $y0) (local.get $y1) (local.get $y2) (local.get $y3) (local.get $sign))
        (br_if $columns (i32.lt_u (local.tee $column (i32.add (local.get $column) (i32.const 4))) (local.get $bRows))))
      (local.set $a (i32.add (local.get $a) (local.get $twoRows)))
      (local.set $out (i32.add (local.get $out) (i32.mul (local.get $outStride) (i32.const 2))))
      (br_if $rows (local.tee $aRows (i32.sub (local.get $aRows) (i32.const 2))))))

  (func $addSums (param $at i32) (param $s0 v128) (param $s1 v128) (param $s2 v128) (param $s3 v128) (param $sign f64)
    (f64.store offset=0 (local.get $at) (f64.add (f64.load offset=0 (local.get $at)) (f64.mul (local.get $sign)
      (f64.add (f64x2.extract_lane 0 (local.get $s0)) (f64x2.extract_lane 1 (local.get $s0))))))
    (f64.store offset=8 (local.get $at) (f64.add (f64.load offset=8 (local.get $at)) (f64.mul (local.get $sign)
      (f64.add (f64x2.extract_lane 0 (local.get $s1)) (f64x2.extract_lane 1 (local.get $s1))))))
    (f64.store offset=16 (local.get $at) (f64.add (f64.load offset=16 (local.get $at)) (f64.mul (local.get $sign)
      (f64.add (f64x2.extract_lane 0 (local.get $s2)) (f64x2.extract_lane 1 (local.get $s2))))))
    (f64.store offset=24 (local.get $at) (f64.add (f64.load offset=24 (local.get $at)) (f64.mul (local.get $sign)
      (f64.add (f64x2.extract_lane 0 (local.get $s3)) (f64x2.extract_lane 1 (local.get $s3)))))))

  ;; Sets the int32 matrix at $out to a·bᵀ, for int16 operands.
  (func (export "setIntegerProducts")
    (param $out i32) (param $outStride i32) (param $a i32) (param $aRows i32) (param $b i32) (param $bRows i32)
    (param $stride i32) (param $length i32)
    (local $column i32) (local $i i32) (local $j i32) (local $end i32) (local $at i32) (local $twoRows i32) (local $threeRows i32)
    (local $x v128) (local $x0 v128) (local $x1 v128) (local $x2 v128) (local $x3 v128)
    (local $y v128) (local $y0 v128) (local $y1 v128) (local $y2 v128) (local $y3 v128) (local $value v128)
    (local.set $twoRows (i32.mul (local.get $stride) (i32.const 2)))
    (local.set $threeRows (i32.mul (local.get $stride) (i32.const 3)))
    (loop $rows
      (local.set $column (i32.const 0))
      (loop $columns
        (local.set $x0 (local.tee $x1 (local.tee $x2 (local.tee $x3 (v128.const i64x2 0 0)))))
        (local.set $y0 (local.tee $y1 (local.tee $y2 (local.tee $y3 (v128.const i64x2 0 0)))))
        (local.set $i (local.get $a))
        (local.set $j (i32.add (local.get $b) (i32.mul (local.get $column) (local.get $stride))))
        (local.set $end (i32.add (local.get $a) (local.get $length)))
        (loop $vectors
          (local.set $x (v128.load (local.get $i)))
          (local.set $y (v128.load (i32.add (local.get $i) (local.get $stride))))
          (local.set $value (v128.load (local.get $j)))
          (local.set $x0 (i32x4.add (local.get $x0) (i32x4.dot_i16x8_s (local.get $x) (local.get $value))))
          (local.set $y0 (i32x4.add (local.get $y0) (i32x4.dot_i16x8_s (local.get $y) (local.get $value))))
          (local.set $value (v128.load (i32.add (local.get $j) (local.get $stride))))
          (local.set $x1 (i32x4.add (local.get $x1) (i32x4.dot_i16x8_s (local.get $x) (local.get $value))))
          (local.set $y1 (i32x4.add (local.get $y1) (i32x4.dot_i16x8_s (local.get $y) (local.get $value))))
          (local.set $value (v128.load (i32.add (local.get $j) (local.get $twoRows))))
          (local.set $x2 (i32x4.add (local.get $x2) (i32x4.dot_i16x8_s (local.get $x) (local.get $value))))
          (local.set $y2 (i32x4.add (local.get $y2) (i32x4.dot_i16x8_s (local.get $y) (local.get $value))))
          (local.set $value (v128.load (i32.add (local.get $j) (local.get $threeRows))))
          (local.set $x3 (i32x4.add (local.get $x3) (i32x4.dot_i16x8_s (local.get $x) (local.get $value))))
          (local.set $y3 (i32x4.add (local.get $y3) (i32x4.dot_i16x8_s (local.get $y) (local.get $value))))
          (local.set $j (i32.add (local.get $j) (i32.const 16)))
          (br_if $vectors (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 16))) (local.get $end))))
        (local.set $at (i32.add (local.get $out) (i32.shl (local.get $column) (i32.const 2))))
        (call $setSums (local.get $at) (local.get $x0) (local.get $x1) (local.get $x2) (local.get $x3))
        (call $setSums (i32.add (local.get $at) (local.get $outStride))
          (local.get $y0) (local.get $y1) (local.get $y2) (local.get $y3))
        (br_if $columns (i32.lt_u (local.tee $column (i32.add (local.get $column) (i32.const 4))) (local.get $bRows))))
      (local.set $a (i32.add (local.get $a) (local.get $twoRows)))
      (local.set $out (i32.add (local.get $out) (i32.mul (local.get $outStride) (i32.const 2))))
      (br_if $rows (local.tee $aRows (i32.sub (local.get $aRows) (i32.const 2))))))

  (func $setSums (param $at i32) (param $s0 v128) (param $s1 v128) (param $s2 v128) (param $s3 v128)
    (i32.store offset=0 (local.get $at) (i32.add
      (i32.add (i32x4.extract_lane 0 (local.get $s0)) (i32x4.extract_lane 1 (local.get $s0)))
      (i32.add (i32x4.extract_lane 2 (local.get $s0)) (i32x4.extract_lane 3 (local.get $s0)))))
    (i32.store offset=4 (local.get $at) (i32.add
      (i32.add (i32x4.extract_lane 0 (local.get $s1)) (i32x4.extract_lane 1 (local.get $s1)))
      (i32.add (i32x4.extract_lane 2 (local.get $s1)) (i32x4.extract_lane 3 (local.get $s1)))))
    (i32.store offset=8 (local.get $at) (i32.add
      (i32.add (i32x4.extract_lane 0 (local.get $s2)) (i32x4.extract_lane 1 (local.get $s2)))
      (i32.add (i32x4.extract_lane 2 (local.get $s2)) (i32x4.extract_lane 3 (local.get $s2)))))
    (i32.store offset=12 (local.get $at) (i32.add
      (i32.add (i32x4.extract_lane 0 (local.get $s3)) (i32x4.extract_lane 1 (local.get $s3)))
      (i32.add (i32x4.extract_lane 2 (local.get $s3)) (i32x4.extract_lane 3 (local.get $s3)))))))
