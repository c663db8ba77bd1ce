// Splits a live state transfer into parts. One member sends its state to others while all of them keep applying steps.
// An outline describes the state's structure, and receivers apply each step to the portion they already have, so it
// stays in sync. A part contains an element's value, slots and average together, because an update needs all of them.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { type TensorLayout, tensorLayout } from '@thaw/common/model/weights/tensor-layout.ts';
import { compareNames } from '@thaw/common/text/compare-names.ts';
import type { HandOver__Output } from '@thaw/proto/gen/thaw/v1/HandOver.ts';
import { elementsBefore, type StatePosition, type TensorState, type TrainState } from './train-state.ts';
import type { HeldPart, Measured } from './update-rule.ts';

const beginning: StatePosition = { tensor: '', element: 0 };

/** A tensor's state without its values. `averagedIn` is the stage of its moving average, or null. */
type Outline = readonly [
  name: string,
  shape: readonly number[],
  slots: readonly string[],
  updates: number,
  averagedIn: number | null,
];

/** Encodes a state's outline. It is smaller than the state file's header, and only the same Thaw version reads it. */
export function outlineOf(state: TrainState): Uint8Array {
  const tensors = Array.from(state, ([name, { shape, slots, updates, average }]): Outline => {
    return [name, shape, [...slots.keys()], updates, average?.stage ?? null];
  });
  return new TextEncoder().encode(JSON.stringify(tensors));
}

/** Allocates a state from its outline, to be filled later. Reuses the vectors of `before` where sizes match. */
export function outlinedState(outline: Uint8Array, before: TrainState): TrainState {
  const tensors = JSON.parse(new TextDecoder().decode(outline)) as readonly Outline[];
  return new Map(
    tensors.map(([name, shape, slots, updates, stage]): [string, TensorState] => {
      const length = shape.reduce((product, size) => product * size, 1);
      const held = before.get(name);
      const vector = (old: Float32Array | undefined): Float32Array =>
        old?.length === length ? old : new Float32Array(length);
      const value = vector(held?.value);
      const slotValues = new Map(slots.map((slot) => [slot, vector(held?.slots.get(slot))]));
      const average = stage === null ? {} : { average: { stage, values: vector(held?.average?.values) } };
      return [name, { shape, value, slots: slotValues, updates, ...average }];
    }),
  );
}

/**
 * Copies as much as fits between the state, from `from` on, and `words`. Returns where the next part begins; null after
 * the last one.
 */
export function copyPart(
  state: TrainState,
  from: StatePosition,
  words: Int32Array,
  to: 'words' | 'state',
): StatePosition | null {
  let at = 0;
  for (const tensor of [...state.keys()].sort(compareNames)) {
    const vectors = vectorsOf(state.get(tensor) as TensorState);
    const length = vectors[0]?.length ?? 0;
    const element = elementsBefore(from, tensor, length);
    const left = length - element;
    const count = Math.min(left, Math.floor((words.length - at) / vectors.length));
    for (const vector of vectors) {
      const held = vector.subarray(element, element + count);
      const passed = words.subarray(at, at + count);
      if (to === 'words') passed.set(held);
      else held.set(passed);
      at += count;
    }
    if (count < left) return { tensor, element: element + count };
  }
  return null;
}

/** Returns int32 views of a tensor's vectors, in a canonical order. */
function vectorsOf({ value, slots, average }: TensorState): readonly Int32Array[] {
  const inOrder = [...slots.keys()].sort(compareNames).map((name) => slots.get(name) as Float32Array);
  return [value, ...inOrder, ...(average ? [average.values] : [])].map(
    ({ buffer, byteOffset, length }) => new Int32Array(buffer, byteOffset, length),
  );
}

/** A state that parts are copied from, or to. */
export interface TransferableState {
  outline(): Uint8Array;
  /** Replaces the state with one of the outlined structure, to be filled later. */
  takeOver(outline: Uint8Array): void;
  copyPart(from: StatePosition, words: Int32Array, to: 'words' | 'state'): StatePosition | null;
}

/**
 * Header words of a part: the outline's length in the first part, otherwise the previous step's gradient norm and
 * penalty.
 */
const headerWords = 4;
const bytesPerWord = Int32Array.BYTES_PER_ELEMENT;

type Sizes = Pick<HandOver__Output, 'bytes' | 'partBytes'>;

/** The layout of each part, as the collective takes it: one vector of 32-bit words. */
export function partLayout({ bytes, partBytes }: Sizes): TensorLayout {
  const length = headerWords + Math.ceil(Math.min(bytes, partBytes) / bytesPerWord);
  return tensorLayout([{ name: 'state', shape: [length] }]);
}

/**
 * One member's end of a state transfer: `write` or `read` is called first for the outline's part, then for all others.
 */
export class StateParts {
  /** The current part, as 32-bit words. */
  readonly words: Int32Array<ArrayBuffer>;
  readonly #state: TransferableState;
  #next: StatePosition | null = beginning;
  #isFirst = true;

  constructor(state: TransferableState, sizes: Sizes) {
    this.#state = state;
    this.words = new Int32Array(partLayout(sizes).length);
  }

  /** Whether the whole state has been transferred. */
  isWhole(): boolean {
    return this.#next === null;
  }

  /** Writes the next part on the sender. `measured` is null if the previous step applied no update. */
  write(measured: Measured | null): void {
    const { gradientNorm = 0, penalty = 0 } = measured ?? {};
    if (this.#isFirst) this.#copy(this.#state.outline(), 'words');
    else {
      this.#head().set([gradientNorm, penalty]);
      this.#copy(null, 'words');
    }
  }

  /**
   * Returns the inputs that a receiver needs to apply a step: the sender's measurements from the unread part, and how
   * much of the state has arrived. The first part has no measurements.
   */
  held(): HeldPart {
    invariant(this.#next !== null, 'the whole state has already been transferred');
    const [gradientNorm = 0, penalty = 0] = this.#head();
    return { gradientNorm, penalty, until: this.#next };
  }

  /** Copies the received part into the state, on a receiver. */
  read(): void {
    const outline = this.#isFirst ? this.#outlineBytes(this.words[0] as number).slice() : null;
    if (outline) this.#state.takeOver(outline);
    this.#copy(outline, 'state');
  }

  #copy(outline: Uint8Array | null, to: 'words' | 'state'): void {
    if (outline && to === 'words') {
      this.words[0] = outline.length;
      this.#outlineBytes(outline.length).set(outline);
    }
    const start = headerWords + Math.ceil((outline?.length ?? 0) / bytesPerWord);
    if (this.#next) this.#next = this.#state.copyPart(this.#next, this.words.subarray(start), to);
    this.#isFirst = false;
  }

  #head(): Float64Array {
    return new Float64Array(this.words.buffer, 0, 2);
  }

  #outlineBytes(length: number): Uint8Array {
    const room = this.words.byteLength - headerWords * bytesPerWord;
    invariant(length <= room, `the outline of the state takes ${length} bytes; a part has ${room}`);
    return new Uint8Array(this.words.buffer, headerWords * bytesPerWord, length);
  }
}
