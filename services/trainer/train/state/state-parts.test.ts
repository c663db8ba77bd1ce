import assert from 'node:assert/strict';
import { test } from 'node:test';
import { copyPart, outlinedState, outlineOf, partLayout, StateParts } from './state-parts.ts';
import type { StatePosition, TensorState, TrainState } from './train-state.ts';

/** Floats with the bits of these integers. */
const bits = (...words: number[]) => new Float32Array(Int32Array.from(words).buffer);

/** Neither its tensors nor its slots are in the order of their names. */
const state: TrainState = new Map<string, TensorState>([
  ['b', { shape: [1], value: bits(9), slots: new Map(), updates: 1 }],
  [
    'a',
    {
      ...{ shape: [2], value: bits(1, 2), updates: 3, average: { stage: 2, values: bits(7, 8) } },
      slots: new Map(Object.entries({ v: bits(5, 6), m: bits(3, 4) })),
    },
  ],
]);

test('a part has value, slots and average of its elements together, in the order of their names', () => {
  const parts: number[][] = [];
  for (let next: StatePosition | null = { tensor: '', element: 0 }; next; ) {
    const words = new Int32Array(5);
    next = copyPart(state, next, words, 'words');
    parts.push([...words]);
  }
  assert.deepEqual(parts, [[1, 3, 5, 7, 0], [2, 4, 6, 8, 9]]); // biome-ignore format: one part a row
});

test('an outline has all but the numbers, and memory of the right length is used again', () => {
  const [fitting, short] = [bits(0), bits(0)];
  const held = (value: Float32Array): TensorState => ({ shape: [1], value, slots: new Map(), updates: 0 });
  const taken = outlinedState(outlineOf(state), new Map(Object.entries({ a: held(short), b: held(fitting) })));
  const [beginning, words] = [{ tensor: '', element: 0 }, new Int32Array(9)];
  copyPart(state, beginning, words, 'words');
  copyPart(taken, beginning, words, 'state');
  assert.deepEqual(taken, state);
  assert.equal(taken.get('b')?.value, fitting);
});

test('a part has four words of its own, and room for all bytes of a state that is smaller', () => {
  const lengths = [{ bytes: 1000, partBytes: 16 }, { bytes: 9, partBytes: 16 }].map((sizes) => partLayout(sizes).length); // biome-ignore format: one line of thought
  assert.deepEqual(lengths, [4 + 4, 4 + 3]);
});

test('an outline has to fit into the first part', () => {
  const passed = { outline: () => new Uint8Array(8), takeOver: () => undefined, copyPart: () => null };
  const write = (partBytes: number) => new StateParts(passed, { bytes: 1000, partBytes }).write(null);
  write(8);
  assert.throws(() => write(4), /outline .* 8 bytes.* 4/);
});
