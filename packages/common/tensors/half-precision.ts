// Converts between float32 and float16 or bfloat16, which published weights and cached features use.

/** Converts little-endian bfloat16, which is the upper half of a float32. The bytes may be the second half of `values`. */
export function fromBfloat16(
  bytes: Uint8Array,
  values: Float32Array = new Float32Array(bytes.length / 2),
): Float32Array {
  const halves = halvesOf(bytes);
  const bits = new Uint32Array(values.buffer, values.byteOffset, values.length);
  for (let i = 0; i < bits.length; i++) bits[i] = (halves[i] as number) << 16;
  return values;
}

/** Converts values that were bfloat16 back to it. */
export function toBfloat16(values: Float32Array): Uint16Array {
  const bits = new Uint32Array(values.buffer, values.byteOffset, values.length);
  const halves = new Uint16Array(values.length);
  for (let i = 0; i < bits.length; i++) halves[i] = (bits[i] as number) >>> 16;
  return halves;
}

/** Converts little-endian IEEE 754 binary16. The bytes may be the second half of `values`. */
export function fromFloat16(
  bytes: Uint8Array,
  values: Float32Array = new Float32Array(bytes.length / 2),
): Float32Array {
  table ??= Float32Array.from({ length: 65_536 }, (_, half) => numberOf(half));
  const halves = halvesOf(bytes);
  for (let i = 0; i < values.length; i++) values[i] = table[halves[i] as number] as number;
  return values;
}

function halvesOf(bytes: Uint8Array): Uint16Array {
  const { buffer, byteOffset, length } = bytes.byteOffset % 2 === 0 ? bytes : new Uint8Array(bytes);
  return new Uint16Array(buffer, byteOffset, length / 2);
}

/** The largest finite number of binary16. */
export const float16Max = 65_504;

/** Rounds to IEEE 754 binary16, ties to even. Overflow gives infinity. */
export function toFloat16(values: Float32Array): Uint16Array {
  const bits = new Uint32Array(values.buffer, values.byteOffset, values.length);
  const halves = new Uint16Array(values.length);
  for (let i = 0; i < bits.length; i++) {
    const whole = bits[i] as number;
    halves[i] = ((whole >>> 16) & 0x8000) | halfMagnitude(whole & 0x7fff_ffff);
  }
  return halves;
}

/** The bits of the nearest binary16, from those of a float32 without its sign. */
function halfMagnitude(bits: number): number {
  const exponent = bits >>> 23;
  if (exponent > 142) return bits > 0x7f80_0000 ? 0x7e00 : 0x7c00;
  // Rounding up may carry into the exponent, which is correct even when it reaches infinity.
  if (exponent > 112) return roundedShift(bits - (112 << 23), 13);
  return exponent < 102 ? 0 : roundedShift((bits & 0x7f_ffff) | 0x80_0000, 126 - exponent);
}

/** Drops the lowest bits, and rounds ties to even. */
function roundedShift(bits: number, dropped: number): number {
  return (bits + (1 << (dropped - 1)) - 1 + ((bits >>> dropped) & 1)) >>> dropped;
}

/** The float16 to float32 lookup table, built on first use. */
let table: Float32Array | undefined;

function numberOf(half: number): number {
  const sign = half & 0x8000 ? -1 : 1;
  const exponent = (half >> 10) & 0x1f;
  const fraction = half & 0x3ff;
  if (exponent === 0) return sign * fraction * 2 ** -24;
  if (exponent === 0x1f) return fraction === 0 ? sign * Number.POSITIVE_INFINITY : Number.NaN;
  return sign * (1 + fraction / 1024) * 2 ** (exponent - 15);
}
