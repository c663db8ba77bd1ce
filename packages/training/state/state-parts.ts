// Splits a training state into the parts in which it is transferred. The first part starts with an outline of the
// state's structure, so that the receiver can allocate it. Values are copied in place, without a second copy of the state.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { compareNames } from '@thaw/common/text/compare-names.ts';
import { type TensorLayout, tensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import type { StateTransfer__Output } from '@thaw/proto/gen/thaw/v1/StateTransfer.ts';
import type { TensorState, TrainState } from './train-state.ts';

/** A tensor's state without its values. `averagedIn` is the stage of its moving average, or null. */
type StateStructure = readonly [
  name: string,
  shape: readonly number[],
  slots: readonly string[],
  updates: number,
  averagedIn: number | null,
];

/** Encodes a state's outline. It is smaller than the state file's header, and only the same Thaw version reads it. */
function structureOf(state: TrainState): Uint8Array {
  const tensors = Array.from(state, ([name, { shape, slots, updates, average }]): StateStructure => {
    return [name, shape, [...slots.keys()], updates, average?.stage ?? null];
  });
  return new TextEncoder().encode(JSON.stringify(tensors));
}

/** Allocates a state from its outline, to be filled later. Reuses the vectors of `before` where sizes match. */
export function allocateState(structure: Uint8Array, before: TrainState): TrainState {
  const tensors = JSON.parse(new TextDecoder().decode(structure)) as readonly StateStructure[];
  return new Map(
    tensors.map(([name, shape, slots, updates, stage]): [string, TensorState] => {
      const length = shape.reduce((product, size) => product * size, 1);
      const old = before.get(name);
      const vector = (reused: Float32Array | undefined): Float32Array =>
        reused?.length === length ? reused : new Float32Array(length);
      const value = vector(old?.value);
      const slotValues = new Map(slots.map((slot) => [slot, vector(old?.slots.get(slot))]));
      const average = stage === null ? {} : { average: { stage, values: vector(old?.average?.values) } };
      return [name, { shape, value, slots: slotValues, updates, ...average }];
    }),
  );
}

/** Returns int32 views of all vectors of a state, in a canonical order. */
function vectorsOf(state: TrainState): Int32Array[] {
  return [...state.keys()].sort(compareNames).flatMap((name) => {
    const { value, slots, average } = state.get(name) as TensorState;
    const inOrder = [...slots.keys()].sort(compareNames).map((slot) => slots.get(slot) as Float32Array);
    return [value, ...inOrder, ...(average ? [average.values] : [])].map(
      ({ buffer, byteOffset, length }) => new Int32Array(buffer, byteOffset, length),
    );
  });
}

/** The first part starts with the outline's length in bytes. Two words keep what follows aligned to 8 bytes. */
const headerWords = 2;
const bytesPerWord = Int32Array.BYTES_PER_ELEMENT;

/** The layout of each part, as the collective takes it: one vector of 32-bit words. */
export function partLayout({ bytes, partBytes }: Pick<StateTransfer__Output, 'bytes' | 'partBytes'>): TensorLayout {
  const length = headerWords + Math.ceil(Math.min(bytes, partBytes) / bytesPerWord);
  return tensorLayout([{ name: 'state', shape: [length] }]);
}

/** Writes the parts of a state into `part`, and pauses after each so that the caller can send it. */
export function* writeParts(state: TrainState, part: Int32Array): Generator<void> {
  const structure = structureOf(state);
  part[0] = structure.length;
  structureIn(part).set(structure);
  yield* eachPiece(vectorsOf(state), part, (vector, words) => words.set(vector));
  yield;
}

/** Reads parts from `part` into the state that `allocate` returns, and pauses whenever the caller has to receive one. */
export function* readParts(allocate: (structure: Uint8Array) => TrainState, part: Int32Array): Generator<void> {
  yield;
  const state = allocate(structureIn(part).slice());
  yield* eachPiece(vectorsOf(state), part, (vector, words) => vector.set(words));
}

/** Pairs consecutive pieces of the vectors with their words in a part. Pauses when the part is full and more remains. */
function* eachPiece(
  vectors: readonly Int32Array[],
  part: Int32Array,
  copy: (vector: Int32Array, words: Int32Array) => void,
): Generator<void> {
  let at = headerWords + Math.ceil(structureIn(part).length / bytesPerWord);
  for (const vector of vectors) {
    for (let start = 0; start < vector.length; ) {
      if (at === part.length) {
        yield;
        at = 0;
      }
      const count = Math.min(vector.length - start, part.length - at);
      copy(vector.subarray(start, start + count), part.subarray(at, at + count));
      start += count;
      at += count;
    }
  }
}

function structureIn(part: Int32Array): Uint8Array {
  const [bytes = 0] = part;
  const room = part.byteLength - headerWords * bytesPerWord;
  invariant(bytes <= room, `the outline of the state takes ${bytes} bytes; a part has ${room}`);
  return new Uint8Array(part.buffer, part.byteOffset + headerWords * bytesPerWord, bytes);
}
