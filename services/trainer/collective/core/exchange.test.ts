import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Announcement, encodeAnnouncement } from '@thaw/common/wire/frames/announcement.ts';
import { type Frame, phases } from '@thaw/common/wire/frames/frame.ts';
import { encodeNack, type Missing } from '@thaw/common/wire/frames/nack.ts';
import { type Borrowed, createExchange, type Effect } from './exchange.ts';
import { geometryOf } from './geometry.ts';

const tensorSet = 'ab'.repeat(32);
const announcement: Announcement = {
  ...{ acknowledgedPlan: 0, count: 1n, weight: 1n, loss: 0n, tensorSet, machine: 1n },
  ...{ maxima: Uint32Array.of(0x3f800000), statistics: new BigInt64Array(0) },
};
const buffers = () => ({ parts: new Int32Array(4), sums: new Int32Array(4) });

/** Member 0 of two, which has heard the other announce step 1 and has made its own part. */
function beforeTheSum() {
  const options = { geometry: geometryOf(4, 2), tensors: 1, tensorSet, shards: 2 };
  const claimed: number[] = [];
  const exchange = createExchange({ ...options, self: 0, claim: (step) => claimed.push(step) });
  const [announced] = createExchange({ ...options, self: 1 }).begin(1, announcement, buffers());
  assert.ok(announced?.kind === 'send');
  const identity = { runToken: 1n, incarnation: 2n, generation: 1, stage: 0, source: 1 };
  exchange.begin(1, announcement, buffers());
  assert.deepEqual(claimed, [], 'who takes the step before may still read it');
  exchange.receive({ ...identity, ...announced.frame, isLent: false });
  assert.deepEqual(claimed, [1]);
  exchange.made(1, 1);
  const part = { phase: phases.part, step: 1, slice: 0, offset: 0, count: 4, payload: new Uint8Array(0) };
  return { exchange, lent: { ...identity, ...part, isLent: true } satisfies Frame };
}

const refusals = (effects: readonly Effect[]) =>
  effects.map((effect) => (effect.kind === 'refused' ? effect.refusal.refused : effect.kind));

test('a chunk that cannot be read is missing until it comes', () => {
  const { exchange, lent } = beforeTheSum();
  const gone: Borrowed = { chunk: () => ({ refused: 'unreadable', message: 'gone' }), isStill: () => true };
  assert.deepEqual(refusals(exchange.receive(lent, () => gone)), ['unreadable']);
  assert.deepEqual(exchange.waitingFor(), [1]);
  const there: Borrowed = { chunk: () => Int32Array.of(1, 2, 3, 4), isStill: () => true };
  assert.deepEqual(refusals(exchange.receive(lent, () => there)), ['done']);
});

test('who adds up memory that its owner has used again ends no step, and waits for nobody', () => {
  const { exchange, lent } = beforeTheSum();
  const used: Borrowed = { chunk: () => Int32Array.of(1, 2, 3, 4), isStill: () => false };
  assert.deepEqual(refusals(exchange.receive(lent, () => used)), ['unreadable']);
  assert.deepEqual(exchange.waitingFor(), []);
  assert.equal(exchange.isNextDue(), false);
  assert.deepEqual(exchange.tick(1000), []);
});

const announcing = (changes: Partial<Announcement>) => ({
  phase: phases.announce,
  payload: encodeAnnouncement({ ...announcement, ...changes }),
});
const asking = (missing: Missing) => ({ phase: phases.nack, payload: encodeNack([missing]) });

const violations: readonly [frame: Partial<Frame>, message: string][] = [
  [announcing({ count: 2n }), 'member 1 announced step 1 twice, and differently'],
  [{ offset: 1 }, 'member 1 sent offset 1 of slice 0, which is no chunk'],
  [{ slice: 7 }, 'member 1 sent offset 0 of slice 7, which is no chunk'],
  [{ count: 3 }, 'member 1 sent 3 elements for chunks of 4'],
  [{ payload: new Uint8Array(8) }, 'member 1 sent 4 elements for chunks of 4'],
  [asking({ phase: phases.part, slice: 0, chunk: 1 }), 'a NACK asks for chunk 1 of slice 0, which has 1'],
  [{ ...asking({ phase: phases.part, slice: 0, chunk: 0 }), source: 0 }, 'member 0 asks itself for what it misses'],
];

for (const [frame, message] of violations) {
  test(`the protocol is violated where ${message}`, () => {
    const { exchange, lent } = beforeTheSum();
    const sent = { ...lent, isLent: false, payload: new Uint8Array(16), ...frame };
    assert.throws(() => exchange.receive(sent), { code: 'ProtocolViolation', message });
  });
}

test('frames of other steps are refused, but for an announcement of the next one', () => {
  const { exchange, lent } = beforeTheSum();
  const refusedAt = (step: number, frame = {}) =>
    refusals(exchange.receive({ ...lent, isLent: false, ...frame, step }));
  assert.deepEqual([refusedAt(0), refusedAt(2)], [['staleStep'], ['aheadStep']]);
  assert.deepEqual(
    [0, 1, 2, 3].map((step) => refusedAt(step, announcing({}))),
    [['staleStep'], [], [], ['aheadStep']],
  );
});

test('a member that trains other tensors is named', () => {
  const { lent } = beforeTheSum();
  for (const other of [{ tensorSet: 'cd'.repeat(32) }, { maxima: Uint32Array.of(1, 2) }]) {
    const exchange = createExchange({ geometry: geometryOf(4, 2), tensors: 1, tensorSet, shards: 2, self: 0 });
    exchange.begin(1, announcement, buffers());
    assert.throws(() => exchange.receive({ ...lent, isLent: false, ...announcing(other) }), {
      code: 'ProtocolViolation',
      message: /^member 1 announced step 1 for tensor set .*; this member trains abababababab with 1$/,
    });
  }
});
