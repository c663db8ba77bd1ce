// Seeded mutations of valid inputs: of their bytes, and of the values in a structure before it is encoded.

import { createHash } from 'node:crypto';

const numbers = [
  0,
  1,
  -1,
  2,
  3,
  4,
  -2,
  7,
  255,
  -512,
  -1536,
  65_536,
  1e6,
  2 ** 27,
  2 ** 31,
  -(2 ** 31),
  2 ** 53,
  0.5,
  NaN,
];
const tokens = [
  ...'"\'\\,;\t\n\r\0 [](){}:.-9o',
  '""',
  '",',
  '"\n',
  'array(',
  '\\U00110000',
  '1e999',
  '__proto__',
  '\uFEFF',
];

export class Mutator {
  #state: number;

  constructor(seed: string) {
    this.#state = createHash('sha256').update(seed).digest().readUInt32LE();
  }

  below(limit: number): number {
    this.#state = (Math.imul(this.#state, 1664525) + 1013904223) >>> 0;
    return Math.floor((this.#state / 2 ** 32) * limit);
  }

  pick<T>(all: readonly T[]): T {
    return all[this.below(all.length)] as T;
  }

  /** Returns a boundary value. */
  number(): number {
    return this.pick(numbers);
  }

  /** Makes up to four edits. Some repeat a piece very often, which exposes quadratic time and deep recursion. */
  bytes(valid: Uint8Array | string): Buffer {
    let bytes = Buffer.from(valid);
    for (let edits = 1 + this.below(4); edits > 0; edits--) {
      const at = this.below(bytes.length + 1);
      const pieces = [
        Buffer.of(this.below(256)),
        this.pick(tokens),
        String(this.number()),
        bytes.subarray(at, at + this.below(20)),
        '',
      ];
      const piece = Buffer.from(this.pick(pieces));
      const inserted = piece.length > 0 && this.below(200) === 0 ? Buffer.alloc(200_000, piece) : piece;
      const removed = this.below(12) === 0 ? bytes.length : this.pick([0, piece.length, piece.length, this.below(9)]);
      bytes = Buffer.concat([bytes.subarray(0, at), inserted, bytes.subarray(at + removed)]);
    }
    return bytes;
  }

  /** Changes about one in `rate` numbers and lists. */
  values<T>(value: T, rate: number): T {
    const isChanged = this.below(rate) === 0;
    if (typeof value === 'number') return (isChanged ? this.number() : value) as T;
    if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value;
    if (!Array.isArray(value))
      return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, this.values(one, rate)])) as T;
    const items = value.map((one) => this.values(one, rate));
    return (isChanged ? this.pick([items.slice(1), items.toReversed(), [...items, ...items]]) : items) as T;
  }
}
