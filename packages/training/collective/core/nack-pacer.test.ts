import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusalCounter } from '../open-exchange.ts';
import { geometryDefaults, geometryOf, sendOrder } from './geometry.ts';
import { nackPacer } from './nack-pacer.ts';
import { magnitudeExponent, scaleExponent, scaleOf } from './scale.ts';

test('the first NACK is sent after 25 ms, and later ones back off exponentially up to 2 s', () => {
  const pacer = nackPacer();
  const asked: number[] = [];
  for (let now = 0; now < 9000; now += 5) if (pacer.tick(now, false) !== null) asked.push(now);
  // 25 ms after the beginning, then 500 ms, 1 s, and 2 s from there on.
  assert.deepEqual(asked, [25, 525, 1525, 3525, 5525, 7525]);
});

test('the NACK timeout grows with the average interval between received frames', () => {
  const soon = nackPacer();
  for (const now of [0, 10, 20]) assert.equal(soon.tick(now, true), null);
  assert.deepEqual([soon.tick(269, false), soon.tick(270, false)], [null, 0]);
  const slow = nackPacer();
  // Gaps of a second: the usual one is 0.1 s, 0.19 s and so on, of which four are waited.
  for (let i = 0; i <= 10; i++) slow.tick(1000 * i, true);
  const usual = 1000 * (1 - 0.9 ** 10);
  const due = 10_000 + Math.min(2000, 4 * usual);
  assert.deepEqual([slow.tick(due - 1, false), slow.tick(due, false)], [null, 0]);
});

test('receiving a frame resets the NACK attempt counter and the backoff', () => {
  const pacer = nackPacer();
  const quietAt = (...times: number[]) => times.map((now) => pacer.tick(now, false));
  assert.deepEqual(quietAt(0, 25, 525), [null, 0, 1]);
  pacer.tick(600, true);
  assert.deepEqual(quietAt(849, 850), [null, 0]);
});

test('the NACK timeout follows an exponential moving average (weight 0.1) of the intervals between frames', () => {
  const pacer = nackPacer();
  // The usual gap is 100 ms and then 190 ms, of which four are waited.
  for (const now of [5000, 6000, 7000]) pacer.tick(now, true);
  assert.deepEqual([pacer.tick(7759, false), pacer.tick(7760, false)], [null, 0]);
});

test('dropped frames are counted by reason and reported once a second', () => {
  const told: (readonly [string, number])[] = [];
  const counter = refusalCounter((reason, count) => told.push([reason, count]));
  counter.tick(0);
  for (const reason of ['corrupt', 'corrupt', 'staleStep'] as const) counter.add(reason);
  counter.tick(999);
  assert.deepEqual(told, []);
  counter.tick(1000);
  counter.tick(2000);
  assert.deepEqual(told, [
    ['corrupt', 2],
    ['staleStep', 1],
  ]);
});

const bitsOf = (value: number): number => new Uint32Array(Float32Array.of(value).buffer)[0] as number;

test('magnitudeExponent returns the exponent of the smallest power of two greater than the value', () => {
  const values = [1, 0.75, 2, 3, 2 ** -126, 2 ** -149, 2 ** -127 + 2 ** -149];
  assert.deepEqual(
    values.map((value) => magnitudeExponent(bitsOf(value))),
    [1, 0, 2, 2, -125, -148, -126],
  );
});

test('the quantization scale leaves headroom for the sum of all shards', () => {
  // 1 has the exponent 1, so one shard gets 2^29; 8 shards need three bits more, and 9 four.
  assert.deepEqual(
    [1, 2, 8, 9].map((shards) => scaleExponent(bitsOf(1), shards)),
    [29, 28, 26, 25],
  );
  assert.deepEqual([scaleExponent(bitsOf(1), 8, 16), scaleExponent(0, 8), scaleExponent(1, 1)], [10, 0, 125]);
});

test("a tensor's quantization scale is derived from its largest magnitude on any member", () => {
  const maxima = [
    Uint32Array.of(bitsOf(1), bitsOf(4), 0),
    Uint32Array.of(bitsOf(3), bitsOf(Number.POSITIVE_INFINITY), 0),
  ];
  const { exponents, nonFinite } = scaleOf(maxima, { tensors: 3, shards: 1 });
  assert.deepEqual([exponents[0], exponents[2], nonFinite], [28, 0, [1]]);
});

test('the work of summing a large gradient vector is divided among the all-reduce members', () => {
  const slices = (elements: number, members: number) => {
    return geometryOf(elements, members).slices.map(({ owners, start, end }) => [owners.join(), start, end]);
  };
  const frame = (512 * 1024) / 4;
  assert.deepEqual(slices(frame, 4), [['0', 0, frame]]);
  assert.deepEqual(slices(frame + 1, 4), [
    ['0', 0, frame / 2],
    ['1', frame / 2, frame + 1],
  ]);
  assert.deepEqual(slices(10, 2), [['0,1', 0, 10]]);
  assert.deepEqual([slices(0, 2), slices(0, 3), geometryOf(0, 3, geometryDefaults, 1).slices], [[], [], []]);
  assert.equal(geometryOf(frame, 4).slices.length, 1);
  const sent = geometryOf(frame, 4, geometryDefaults, 2);
  assert.deepEqual(
    sent.slices.map(({ owners }) => owners),
    [[2]],
  );
});

test("unacknowledged all-reduce data never exceeds a quarter of the broker's per-client buffer", () => {
  for (const members of [3, 9, 33, 129]) {
    const { chunkElements, windowChunks } = geometryOf(2 ** 24, members);
    assert.ok(2 * (members - 1) * windowChunks * chunkElements * 4 <= 16 * 2 ** 20, `${members} members`);
  }
  assert.equal(geometryOf(2 ** 24, 3).windowChunks, 8);
});

test('an all-reduce with more members keeps less unacknowledged data in flight per peer', () => {
  const cutFor = (members: number): string => {
    const { chunkElements, windowChunks } = geometryOf(1, members);
    return `${windowChunks} x ${(4 * chunkElements) / 1024} KiB`;
  };
  assert.deepEqual([4, 9, 10, 4097].map(cutFor), ['5 x 512 KiB', '2 x 512 KiB', '3 x 256 KiB', '1 x 4 KiB']);
});

test('an all-reduce member sends gradient chunks to its peers in round-robin order', () => {
  const options = { ...geometryDefaults, sliceBytesMin: 8, frameBytes: 8 };
  const order = sendOrder(geometryOf(12, 3, options), 1).map(({ slice, chunk, start, end }) => [
    slice,
    chunk,
    start,
    end,
  ]);
  assert.deepEqual(order, [
    [2, 0, 8, 10],
    [0, 0, 0, 2],
    [1, 0, 4, 6],
    [2, 1, 10, 12],
    [0, 1, 2, 4],
    [1, 1, 6, 8],
  ]);
});

test('the all-reduce sends every gradient chunk once, even if the chunks divide unevenly among members', () => {
  const order = sendOrder(geometryOf(10, 3, { ...geometryDefaults, sliceBytesMin: 8, frameBytes: 8 }), 0);
  assert.deepEqual(
    order.map(({ start, end }) => `${start}-${end}`),
    ['2-4', '6-8', '0-2', '4-6', '8-10'],
  );
});
