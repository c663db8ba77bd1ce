import assert from 'node:assert/strict';
import { test } from 'node:test';
import { phases } from '@thaw/common/wire/frames/frame.ts';
import { geometryDefaults, geometryOf } from './geometry.ts';
import { missingOf, waitingFor } from './missing.ts';
import { addPart, isInWindow, newRecord, storeSum, takeNextPart } from './step-record.ts';

/** Three members, each with a slice of two chunks, and a window of one chunk. */
function recordOf(rank: number, contributors: readonly number[] | null = [0, 1, 2]) {
  const options = { sliceBytesMin: 16, frameBytes: 8, windowChunks: 1, maxPendingBytes: 2 ** 20 };
  const buffers = { parts: Int32Array.from({ length: 12 }, () => 1), sums: new Int32Array(12) };
  const record = newRecord(1, rank, geometryOf(12, 3, options), buffers);
  record.contributors = contributors;
  if (contributors) record.scale = {} as never;
  return record;
}

const asked = (record: ReturnType<typeof recordOf>, attempt = 0): readonly string[] =>
  [...missingOf(record, attempt)].flatMap(([member, list]) =>
    list.map(({ phase, slice, chunk }) => {
      const [name] = Object.entries(phases).find(([, value]) => value === phase) ?? [];
      return `${member}: ${name} ${slice}.${chunk}`;
    }),
  );

test('a NACK requests missing step metadata before missing gradient chunks', () => {
  const begun = recordOf(0, null);
  begun.received[0] = {} as never;
  begun.received[2] = {} as never;
  assert.deepEqual([asked(begun), waitingFor(begun)], [['1: announce 0.0'], [1]]);
  assert.deepEqual(asked(recordOf(0)), ['1: part 0.0', '2: part 0.0']);
  const record = recordOf(1, [1, 2]);
  assert.deepEqual(asked(record), ['2: part 1.0']);
  record.done = true;
  assert.deepEqual(asked(record), []);
});

test('an all-reduce member asks another peer for a missing result chunk after two unanswered requests', () => {
  const record = recordOf(0);
  record.contributions.fill(3);
  record.sent[1] = 1;
  assert.deepEqual(
    [0, 1, 2, 3, 4].map((attempt) => asked(record, attempt)),
    [...[['1: sum 1.0'], ['1: sum 1.0']], ...[['2: sum 1.0'], ['1: sum 1.0'], ['2: sum 1.0']]],
  );
  const listener = recordOf(0, [1]);
  listener.contributions.fill(1);
  assert.deepEqual(asked(listener), ['1: sum 1.0', '1: sum 1.1', '2: sum 2.0', '2: sum 2.1']);
});

test('the members that an all-reduce step is still waiting for are listed in rank order', () => {
  assert.deepEqual(waitingFor(recordOf(0, [2])), [1, 2]);
});

test('one NACK lists at most 1024 chunks', () => {
  const geometry = geometryOf(1100, 2, { ...geometryDefaults, frameBytes: 4 }, 1);
  const record = newRecord(1, 0, geometry, { parts: new Int32Array(1100), sums: new Int32Array(1100) });
  Object.assign(record, { contributors: [1], scale: {} });
  assert.equal(missingOf(record, 0).get(1)?.length, 1024);
});

test('a gradient chunk is sent only after it is quantized and the previous chunk is acknowledged', () => {
  const record = recordOf(0);
  assert.equal(takeNextPart(record, 1), null);
  record.isPartReady.fill(1);
  assert.deepEqual([takeNextPart(record, 1), takeNextPart(record, 1)], [0, null]);
  const place = { slice: 1, chunk: 0, start: 4, end: 6 };
  assert.deepEqual(
    [storeSum(record, place, Int32Array.of(7, 8)), storeSum(record, place, Int32Array.of(9, 9))],
    [true, false],
  );
  assert.deepEqual([...record.sums.subarray(4, 6), record.sumCount], [7, 8, 1]);
  assert.deepEqual([isInWindow(record, 1, 1), isInWindow(record, 2, 1)], [true, false]);
  assert.deepEqual([takeNextPart(record, 1), takeNextPart(record, 1)], [1, null]);
  storeSum(record, { slice: 1, chunk: 1, start: 6, end: 8 }, Int32Array.of(7, 8));
  assert.equal(takeNextPart(record, 1), null, 'the slice has no further chunk');
});

test("each member's gradient chunk is summed exactly once, despite duplicates and in any arrival order", () => {
  const place = { slice: 0, chunk: 0, start: 0, end: 2 };
  for (const order of [
    [0, 1, 2],
    [2, 0, 1],
    [1, 2, 0],
  ]) {
    const record = recordOf(0);
    const complete = order.flatMap((source) => {
      const part = source === 0 ? record.parts.subarray(0, 2) : Int32Array.of(10 * source, 100 * source);
      return [addPart(record, source, place, part), addPart(record, source, place, part)];
    });
    assert.deepEqual(complete, [false, false, false, false, true, false]);
    assert.deepEqual([...record.sums.subarray(0, 2)], [31, 301]);
  }
});

test('a member that alone has non-zero gradients still limits how many unacknowledged chunks it sends', () => {
  const geometry = geometryOf(2, 2, { ...geometryDefaults, frameBytes: 4, windowChunks: 1 });
  const record = newRecord(1, 0, geometry, { parts: Int32Array.of(5, 6), sums: new Int32Array(2) });
  record.contributors = [0];
  const place = { slice: 0, chunk: 0, start: 0, end: 1 };
  assert.equal(addPart(record, 0, place, record.parts.subarray(0, 1)), true);
  assert.deepEqual([record.sums[0], isInWindow(record, 0, 1)], [5, false]);
  storeSum(record, place, Int32Array.of(5));
  assert.deepEqual([record.sumCount, isInWindow(record, 0, 1)], [1, true]);
});
