import assert from 'node:assert/strict';
import { test } from 'node:test';
import { allocateState, partLayout, readParts, writeParts } from './state-parts.ts';
import type { TensorState, TrainState } from './train-state.ts';

/** Floats with the bits of these integers. */
const bits = (...words: number[]) => new Float32Array(Int32Array.from(words).buffer);

/** Neither its tensors nor its slots are in the order of their names. */
const state: TrainState = new Map<string, TensorState>([
  ['b', { shape: [1], value: bits(9), slots: new Map(), updates: 1 }],
  [
    'a',
    {
      shape: [2],
      value: bits(1, 2),
      updates: 3,
      average: { stage: 2, values: bits(7, 8) },
      slots: new Map(Object.entries({ v: bits(5, 6), m: bits(3, 4) })),
    },
  ],
]);

/** Sends the state through parts of this many words, into the vectors of `before` where they fit. */
function transferred(words: number, before: TrainState = new Map()) {
  const part = new Int32Array(words);
  let received: TrainState = new Map();
  const receiver = readParts((structure) => {
    received = allocateState(structure, before);
    return received;
  }, part);
  let parts = 0;
  for (const _ of writeParts(state, part)) {
    if (parts++ === 0) receiver.next();
    if (receiver.next().done) return { received, parts };
  }
  return assert.fail('the receiver waits for more parts than were sent');
}

/** Words of the header and the outline. */
const outlineWords = 14;

test('a training state sent to a peer in parts arrives intact for any part size', () => {
  for (let words = outlineWords; words <= outlineWords + 10; words++) {
    assert.deepEqual(transferred(words), { received: state, parts: Math.ceil((outlineWords + 9) / words) });
  }
});

test('a trainer that receives a training state reuses its existing tensor buffers if the sizes match', () => {
  const [fitting, short] = [bits(0), bits(0)];
  const tensor = (value: Float32Array): TensorState => ({ shape: [1], value, slots: new Map(), updates: 0 });
  const { received } = transferred(100, new Map(Object.entries({ a: tensor(short), b: tensor(fitting) })));
  assert.deepEqual(received, state);
  assert.equal(received.get('b')?.value, fitting);
});

test('the message that carries a small training state is not padded to the maximum message size', () => {
  const lengths = [1000, 9].map((bytes) => partLayout({ bytes, partBytes: 16 }).length);
  assert.deepEqual(lengths, [2 + 4, 2 + 3]);
});

test('sending a training state to a peer fails if its metadata exceeds the message size limit', () => {
  assert.throws(() => transferred(outlineWords - 1), /outline .* 4\d bytes.* 44/);
});
