import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Announcement, encodeAnnouncement, toFixedPoint } from '@thaw/common/wire/frames/announcement.ts';
import { type Frame, phases } from '@thaw/common/wire/frames/frame.ts';
import { encodeNack, type Missing, nackKinds } from '@thaw/common/wire/frames/nack.ts';
import { type Borrowed, createExchange, type Effect } from './exchange.ts';
import { geometryDefaults, geometryOf } from './geometry.ts';

const tensorSet = 'ab'.repeat(32);
const announcement: Announcement = {
  acknowledgedSyncPoint: 0,
  count: 1n,
  weight: 1n,
  loss: 0n,
  tensorSet,
  machine: 1n,
  maxima: Uint32Array.of(0x3f800000),
  statistics: new BigInt64Array(0),
};
const buffers = () => ({ parts: new Int32Array(4), sums: new Int32Array(4) });

/** Member 0 of two, which has heard the other announce step 1 and has made its own part. */
function beforeTheSum() {
  const options = { geometry: geometryOf(4, 2), tensors: 1, tensorSet, shards: 2 };
  const claimed: number[] = [];
  const exchange = createExchange({ ...options, rank: 0, claim: (step) => claimed.push(step) });
  const [announced] = createExchange({ ...options, rank: 1 }).begin(1, announcement, buffers());
  assert.ok(announced?.kind === 'send');
  const identity = { runToken: 1n, incarnation: 2n, generation: 1, stage: 0, source: 1 };
  exchange.begin(1, announcement, buffers());
  assert.deepEqual(claimed, [], 'who takes the step before may still read it');
  exchange.receive({ ...identity, ...announced.frame, isLent: false });
  assert.deepEqual(claimed, [1]);
  exchange.quantized(1, 1);
  const part = { phase: phases.part, step: 1, slice: 0, offset: 0, count: 4, payload: new Uint8Array(0) };
  return { exchange, lent: { ...identity, ...part, isLent: true } satisfies Frame };
}

const refusals = (effects: readonly Effect[]) =>
  effects.map((effect) => (effect.kind === 'refused' ? effect.refusal.refused : effect.kind));

test('an all-reduce recovers from a failed read of a gradient chunk in shared memory', () => {
  const { exchange, lent } = beforeTheSum();
  const gone: Borrowed = { chunk: () => ({ refused: 'unreadable', message: 'gone' }), isStillValid: () => true };
  assert.deepEqual(refusals(exchange.receive(lent, () => gone)), ['unreadable']);
  assert.deepEqual(exchange.waitingFor(), [1]);
  const there: Borrowed = { chunk: () => Int32Array.of(1, 2, 3, 4), isStillValid: () => true };
  assert.deepEqual(refusals(exchange.receive(lent, () => there)), ['done']);
});

test("a member abandons the step if a peer's shared memory was overwritten during the read", () => {
  const { exchange, lent } = beforeTheSum();
  const used: Borrowed = { chunk: () => Int32Array.of(1, 2, 3, 4), isStillValid: () => false };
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

const violations: readonly [frame: Partial<Frame>, message: RegExp][] = [
  [announcing({ count: 2n }), /member 1 .*step 1 twice/],
  [{ offset: 1 }, /member 1 .*offset 1 of slice 0/],
  [{ slice: 7 }, /member 1 .*offset 0 of slice 7/],
  [{ count: 3 }, /member 1 .*3 elements .* 4$/],
  [{ payload: new Uint8Array(8) }, /member 1 .*4 elements .* 4$/],
  [asking({ phase: phases.part, slice: 0, chunk: 1 }), /NACK .*chunk 1 of slice 0.* 1$/],
  [{ ...asking({ phase: phases.part, slice: 0, chunk: 0 }), source: 0 }, /member 0 .*itself/],
];

for (const [frame, message] of violations) {
  test(`an all-reduce rejects an invalid frame as a protocol violation: ${message}`, () => {
    const { exchange, lent } = beforeTheSum();
    const sent = { ...lent, isLent: false, payload: new Uint8Array(16), ...frame };
    assert.throws(() => exchange.receive(sent), { code: 'ProtocolViolation', message });
  });
}

test('an all-reduce rejects gradient frames that do not belong to the current step', () => {
  const { exchange, lent } = beforeTheSum();
  const refusedAt = (step: number, frame = {}) =>
    refusals(exchange.receive({ ...lent, isLent: false, ...frame, step }));
  assert.deepEqual([refusedAt(0), refusedAt(2)], [['staleStep'], ['aheadStep']]);
  assert.deepEqual(
    [0, 1, 2, 3].map((step) => refusedAt(step, announcing({}))),
    [['staleStep'], [], [], ['aheadStep']],
  );
});

test('an all-reduce fails and names the member if that member trains a different set of tensors', () => {
  const { lent } = beforeTheSum();
  for (const other of [{ tensorSet: 'cd'.repeat(32) }, { maxima: Uint32Array.of(1, 2) }]) {
    const exchange = createExchange({ geometry: geometryOf(4, 2), tensors: 1, tensorSet, shards: 2, rank: 0 });
    exchange.begin(1, announcement, buffers());
    assert.throws(() => exchange.receive({ ...lent, isLent: false, ...announcing(other) }), {
      code: 'ProtocolViolation',
      message: /^member 1 announced step 1 for tensor set .*; this member trains abababababab with 1$/,
    });
  }
});

/** Member 0, after the others have announced step 1. Each of the 12 elements is a chunk, and the window is 1. */
function amongOthers(own: Partial<Announcement>, ...others: readonly Partial<Announcement>[]) {
  const members = 1 + others.length;
  const geometry = geometryOf(12, members, { ...geometryDefaults, sliceBytesMin: 4, frameBytes: 4, windowChunks: 1 });
  const exchange = createExchange({ geometry, tensors: 1, tensorSet, shards: members, rank: 0 });
  const vectors = { parts: new Int32Array(12).fill(100), sums: new Int32Array(12) };
  const { lent } = beforeTheSum();
  exchange.begin(1, { ...announcement, ...own }, vectors);
  const effects = others.flatMap((other, i) =>
    exchange.receive({ ...lent, isLent: false, source: i + 1, ...announcing(other) }),
  );
  return { exchange, lent, vectors, effects, gives: refusals(effects).includes('scaled') };
}

const zeros = { maxima: Uint32Array.of(0) };
const numbered: Borrowed = { chunk: ({ start }) => Int32Array.of(start), isStillValid: () => true };

test('one all-reduce frame can reference several consecutive gradient chunks in shared memory', () => {
  const { exchange, lent, vectors } = amongOthers({}, {});
  exchange.quantized(1, 12);
  const three = { ...lent, offset: 2, count: 3 };
  assert.deepEqual(refusals(exchange.receive(three)), ['unreadable']);
  exchange.receive(three, () => numbered);
  assert.deepEqual([...vectors.sums], [0, 0, 102, 103, 104, 0, 0, 0, 0, 0, 0, 0]);
});

const strays: readonly [frame: Partial<Frame>, message: RegExp][] = [
  [{ slice: 2, offset: 8 }, /member 1 .*part of slice 2/],
  [{ slice: 1, offset: 3 }, /member 1 .*offset 3 of slice 1/],
  [{ slice: 0, offset: 4 }, /member 1 .*offset 4 of slice 0/],
  [{ slice: 0, offset: 1 }, /member 1 .*4 elements .* 3$/],
];

for (const [frame, message] of strays) {
  test(`a three-member all-reduce rejects an invalid frame as a protocol violation: ${message}`, () => {
    const { exchange, lent } = amongOthers({}, {}, {});
    assert.throws(() => exchange.receive({ ...lent, ...frame }, () => numbered), {
      code: 'ProtocolViolation',
      message,
    });
  });
}

test('an all-reduce skips sending all-zero gradients if all members are on one machine', () => {
  assert.deepEqual([amongOthers(zeros, {}, {}).gives, amongOthers(zeros, {}, { machine: 2n }).gives], [false, true]);
});

test('an all-reduce member may keep more chunks in flight if no other member has gradients to send', () => {
  const answered = (other: Partial<Announcement>): number[] => {
    const { exchange, lent } = amongOthers({}, other);
    exchange.quantized(1, 2);
    const requests = [0, 1, 2].map((chunk) => ({ ...lent, ...asking({ phase: phases.part, slice: 0, chunk }) }));
    const effects = requests.flatMap((request) => exchange.receive(request));
    return effects.flatMap((effect) => (effect.kind === 'send' ? [effect.frame.offset] : []));
  };
  assert.deepEqual([answered({}), answered(zeros)], [[0], [0, 1]]);
});

test('an all-reduce throws if a step starts twice or before the previous step has finished', () => {
  const { exchange, lent } = beforeTheSum();
  assert.throws(() => exchange.begin(2, announcement, buffers()), /step 2 started before/);
  assert.throws(() => exchange.quantized(2, 1), /step 2 .*scale/);
  exchange.receive({ ...lent, isLent: false, payload: new Uint8Array(16) });
  assert.throws(() => exchange.begin(1, announcement, buffers()), /step 1 started before/);
  exchange.begin(2, announcement, buffers());
  assert.throws(() => exchange.quantized(2, 1), /step 2 .*scale/);
});

test('an all-reduce member keeps step metadata that a peer sends before the member has started', () => {
  const { lent } = beforeTheSum();
  const exchange = createExchange({ geometry: geometryOf(4, 2), tensors: 1, tensorSet, shards: 2, rank: 0 });
  assert.deepEqual(refusals(exchange.receive(lent)), ['aheadStep']);
  for (const step of [4, 5, 3])
    exchange.receive({ ...lent, isLent: false, step, ...announcing({ count: BigInt(step) }) });
  exchange.begin(5, announcement, buffers());
  assert.equal(exchange.announcementFrom(1)?.count, 5n);
});

test("a step's result sums the sample counts, weights, losses and statistics of all members", () => {
  const metrics = (
    acknowledgedSyncPoint: number,
    count: bigint,
    [weight, loss]: [number, number],
    ...statistics: bigint[]
  ) => ({
    ...zeros,
    acknowledgedSyncPoint,
    count,
    weight: toFixedPoint(weight),
    loss: toFixedPoint(loss),
    statistics: BigInt64Array.from(statistics),
  });
  // The first member has no shard, and so no statistics.
  const { effects } = amongOthers(
    metrics(5, 0n, [0, 0]),
    metrics(3, 2n, [0.5, 8], 1n, -2n),
    metrics(4, 7n, [0.25, 16], 10n, 20n),
  );
  const sums = { count: 9, weight: 0.75, loss: 24, statistics: BigInt64Array.of(11n, 18n) };
  const outcome = { step: 1, exponents: Int32Array.of(0), nonFinite: [], acknowledgedSyncPoint: 3, ...sums };
  assert.deepEqual(effects.at(-1), { kind: 'done', outcome });
});

test('all-reduce metadata is sent point-to-point in the first step and broadcast in later steps', () => {
  const { exchange, lent, effects } = amongOthers(zeros, zeros, zeros);
  const receivers = (some: readonly Effect[]) => some.flatMap((effect) => (effect.kind === 'send' ? [effect.to] : []));
  const hear = (step: number) => exchange.receive({ ...lent, isLent: false, step, ...announcing(zeros) });
  assert.deepEqual([receivers(effects), hear(1)], [[1, 2], []]);
  assert.deepEqual([receivers(exchange.begin(2, announcement, buffers())), hear(2)], [['everyone'], []]);
});

test('an all-reduce member asks a peer about a missing chunk only after a receive timeout', () => {
  const { exchange, lent } = amongOthers({}, {});
  exchange.quantized(1, 12);
  const request = (chunk: number) => {
    const { phase, payload } = asking({ phase: phases.part, slice: 0, chunk });
    const frame = { phase, step: 1, slice: nackKinds.query, offset: 0, count: payload.length, payload };
    return [{ kind: 'send', to: 1, frame, isRetransmission: false }];
  };
  assert.deepEqual([0, 24, 25].map(exchange.tick), [[], [], request(0)]);
  exchange.receive({ ...lent, count: 1 }, () => numbered);
  assert.deepEqual([525, 774, 775].map(exchange.tick), [[], [], request(1)]);
});

test('a member quantizes gradients ahead of sending only if it is the sole member with non-zero gradients', () => {
  const isDue = (other: Partial<Announcement>): boolean => {
    const { exchange } = amongOthers({}, other);
    exchange.quantized(1, 1);
    return exchange.isNextDue();
  };
  assert.deepEqual([isDue({}), isDue(zeros)], [false, true]);
});

test('an all-reduce member checks that a missing chunk was already sent before requesting it again', () => {
  const { exchange, lent } = amongOthers({}, {});
  const replies = (kind: number, chunk: number) =>
    exchange
      .receive({ ...lent, ...asking({ phase: phases.part, slice: 0, chunk }), slice: kind })
      .map((effect) => effect.kind === 'send' && [effect.frame.phase, effect.frame.slice]);
  exchange.quantized(1, 12);
  assert.deepEqual([replies(nackKinds.query, 0), replies(nackKinds.query, 1)], [[[phases.nack, nackKinds.sent]], []]);
  assert.deepEqual(replies(nackKinds.sent, 0), [[phases.nack, nackKinds.request]]);
  exchange.receive({ ...lent, count: 1 }, () => numbered);
  assert.deepEqual(replies(nackKinds.sent, 0), []);
});
