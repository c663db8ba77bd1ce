// A set of object paths. They are packed, because a bucket may have more than a Set can hold.

import { TextList } from '@thaw/common/data/columns.ts';

export class PathSet {
  readonly #paths = new TextList();
  /** A hash table with linear probing. Each slot is a pair: a path's hash, and its index plus one. */
  #slots = new Int32Array(2 ** 8);

  get size(): number {
    return this.#paths.length;
  }

  has(path: string): boolean {
    return this.#slots[this.#slotOf(hashOf(path), path) + 1] !== 0;
  }

  /** Returns whether the path is new. */
  add(path: string): boolean {
    const hash = hashOf(path);
    const slot = this.#slotOf(hash, path);
    if (this.#slots[slot + 1] !== 0) return false;
    this.#paths.push(path);
    this.#slots[slot] = hash;
    this.#slots[slot + 1] = this.size;
    if (3 * this.size > this.#slots.length) this.#grow();
    return true;
  }

  /** Returns the offset of the path's slot, or else of the free slot for it. */
  #slotOf(hash: number, path?: string): number {
    const mask = this.#slots.length - 2;
    for (let slot = hash & mask; ; slot = (slot + 2) & mask) {
      const number = this.#slots[slot + 1] as number;
      if (number === 0 || (this.#slots[slot] === hash && this.#paths.at(number - 1) === path)) return slot;
    }
  }

  #grow(): void {
    const old = this.#slots;
    this.#slots = new Int32Array(2 * old.length);
    for (let slot = 0; slot < old.length; slot += 2) {
      if (old[slot + 1] !== 0) this.#slots.set(old.subarray(slot, slot + 2), this.#slotOf(old[slot] as number));
    }
  }
}

/** FNV-1a. */
function hashOf(path: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < path.length; i++) hash = Math.imul(hash ^ path.charCodeAt(i), 0x01000193);
  return hash ^ (hash >>> 16);
}
