// The bit pattern of a float32. Patterns of non-negative numbers sort like the numbers, so they serve as histogram cells.

const float = new Float32Array(1);
const bits = new Uint32Array(float.buffer);

export function bitsOf(value: number): number {
  float[0] = value;
  return bits[0] as number;
}

export function floatOfBits(pattern: number): number {
  bits[0] = pattern;
  return float[0] as number;
}
