import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { SetName } from '@thaw/common/data/manifest.ts';
import { contentOf, type SamplePosition } from '@thaw/common/data/sample-file.ts';
import type { FetchedSample } from '@thaw/common/wire/client/sample-client.ts';
import { type FetchLimits, fetchedSamples } from './fetched-samples.ts';

const sampleBytes = 10;
const count = 40;
const textOf = (set: SetName, row: number): string => `${set[0]}${row}`.padEnd(sampleBytes);

/** A coordinator that holds its responses until the test releases them. */
function aCoordinator(changes: Partial<FetchLimits> = {}, answer = textOf, timeRanges = 1) {
  const limits = { windowBytes: 100, aheadBytes: 100, callsMax: 2, callBytes: 40, callRows: 3, ...changes };
  const rows = Array.from({ length: count }, (_, row) => row);
  const columns = (set: SetName) => ({
    ids: rows.map(String),
    paths: rows.map((row) => `${set}/${Math.floor(row / timeRanges)}.png`),
    labels: rows.map(() => 0),
    byteLengths: rows.map(() => sampleBytes),
    ...(timeRanges === 1 && { contents: rows.map((row) => contentOf(Buffer.from(textOf(set, row)))) }),
  });
  const sets = { train: columns('train'), validation: columns('validation'), test: columns('test') };
  const asked: string[] = [];
  const waiting: (() => void)[] = [];
  const time = { now: 0 };
  const reader = fetchedSamples({
    clock: { monotonic: () => time.now },
    manifest: { sets },
    root: '/data',
    limits,
    async fetch(set, wanted) {
      asked.push(`${set[0]} ${wanted.join()}`);
      await new Promise<void>((resolve) => waiting.push(resolve));
      return wanted.map((row): FetchedSample => Buffer.from(answer(set, row)));
    },
  });
  const go = async (): Promise<void> => {
    for (let idle = 0; idle < 3; idle++) {
      if (waiting.length > 0) idle = 0;
      for (const resolve of waiting.splice(0)) resolve();
      await nextTurn();
    }
  };
  const read = async (place: SamplePosition): Promise<string> => {
    const [bytes] = await Promise.all([reader.read(place), go()]);
    return Buffer.from(bytes).toString();
  };
  return { reader, asked, go, read, time };
}

const train = (...rows: number[]): SamplePosition[] => rows.map((index) => ({ set: 'train', index }));
const [first] = train(0) as [SamplePosition];

test('expected samples are prefetched in order, in batched concurrent calls', async () => {
  const { reader, asked, go, read } = aCoordinator();
  reader.expect([...train(4, 2, 9, 0), { set: 'validation', index: 1 }, ...train(7)]);
  assert.deepEqual(asked, ['t 4,2,9', 't 0']);
  await go();
  assert.deepEqual(asked, ['t 4,2,9', 't 0', 'v 1', 't 7']);
  for (const place of train(4, 2, 9, 0, 7, 4)) assert.equal(await read(place), textOf('train', place.index));
  assert.equal(await read({ set: 'validation', index: 1 }), textOf('validation', 1));
  assert.equal(asked.length, 4, 'nothing comes twice');
});

test('prefetching stops at the memory limit, and reading frees space', async () => {
  const { reader, asked, go, read } = aCoordinator();
  const all = train(...Array.from({ length: count }, (_, row) => row));
  reader.expect(all);
  await go();
  const rowsAsked = (): number => asked.flatMap((call) => call.slice(2).split(',')).length;
  assert.equal(rowsAsked(), 10);
  for (const [i, place] of all.entries()) {
    assert.equal(await read(place), textOf('train', place.index));
    assert.ok(rowsAsked() <= i + 11, `${rowsAsked()} asked for after ${i + 1} were read`);
  }
  assert.equal(rowsAsked(), count, 'each once');
});

test('prefetching is limited by the recent read throughput', async () => {
  const { reader, asked, go, read, time } = aCoordinator({ aheadBytes: 20, windowBytes: 1000, callRows: 100 });
  const all = train(...Array.from({ length: count }, (_, row) => row));
  const rowsAsked = (): number => asked.flatMap((call) => call.slice(2).split(',')).length;
  reader.expect(all);
  await go();
  assert.equal(rowsAsked(), 2);
  // At two samples per second, at most three are prefetched or in flight.
  for (const [i, place] of all.slice(0, 12).entries()) {
    time.now += 500;
    await read(place);
    assert.ok(rowsAsked() <= i + 5, `${rowsAsked()} asked for after ${i + 1} were read`);
  }
  // Ten at once.
  for (const place of all.slice(12, 22)) await read(place);
  assert.ok(rowsAsked() >= 31, `${rowsAsked()} asked for`);
});

test('a file is downloaded once for all its samples, and stays cached while they are expected', async () => {
  const { reader, asked, go, read } = aCoordinator({ windowBytes: 30 }, textOf, 4);
  const rows = [0, 4, 8, 12, 1, 5, 9, 2, 6, 10, 3, 7, 11];
  reader.expect(train(...rows));
  await go();
  assert.deepEqual(asked, ['t 0,4,8']);
  for (const row of rows.filter((one) => one !== 12)) await read({ set: 'train', index: row });
  await go();
  assert.deepEqual(asked, ['t 0,4,8', 't 12']);
});

test('a sample larger than the memory limit is downloaded on demand', async () => {
  const { reader, asked, read } = aCoordinator({ windowBytes: 5 });
  reader.expect(train(0, 1));
  assert.deepEqual(asked, []);
  assert.equal(await read(first), textOf('train', 0));
});

test('samples that are no longer expected can be evicted', async () => {
  const { reader, asked, go } = aCoordinator();
  reader.expect(train(0, 1, 2, 3, 4, 5, 6, 7, 8, 9));
  await go();
  reader.expect(train(9, 20, 21, 22));
  await go();
  assert.deepEqual(asked.at(-1), 't 20,21,22');
});

test('bytes that were damaged on their way are fetched again; those that have changed are refused by name', async () => {
  let damaged = 1;
  const { asked, read } = aCoordinator({}, (set, row) => (damaged-- > 0 ? 'otherwise ' : textOf(set, row)));
  assert.equal(await read(first), textOf('train', 0));
  assert.deepEqual(asked, ['t 0', 't 0']);
  for (let again = 0; again < 2; again++) await read(first);
  assert.equal(asked.length, 3, 'the damaged bytes are not held');
  damaged = Number.POSITIVE_INFINITY;
  await assert.rejects(read({ set: 'train', index: 1 }), {
    code: 'DataInvalid',
    message: /^\/data\/train\/1\.png: .*sha256 .*changed/,
  });
});

test('a failed call rejects its reader, and the next read retries', async () => {
  let fails = true;
  const { asked, read } = aCoordinator({}, (set, row) => {
    if (fails) throw new Error('the coordinator is gone');
    return textOf(set, row);
  });
  await assert.rejects(read(first), /is gone/);
  fails = false;
  assert.equal(await read(first), textOf('train', 0));
  assert.equal(asked.length, 2);
});

test('a call asks for as many samples as its bytes allow, and for one that has more', () => {
  const calls = [20, 5].map((callBytes) => {
    const { reader, asked } = aCoordinator({ callBytes });
    reader.expect(train(0, 1, 2, 3, 4));
    return asked;
  });
  assert.deepEqual(calls, [
    ['t 0,1', 't 2,3'],
    ['t 0', 't 1'],
  ]);
});

test('an expected sample that is read before its turn is not fetched again', async () => {
  const { reader, asked, read } = aCoordinator({ callsMax: 1 });
  reader.expect(train(0, 1, 2, 3, 4, 5));
  await read({ set: 'train', index: 4 });
  assert.deepEqual(asked, ['t 0,1,2', 't 4', 't 3,5']);
});

test('queued samples are dropped when they are no longer expected', async () => {
  const { reader, asked, go } = aCoordinator({ callsMax: 1 });
  reader.expect(train(0, 1, 2, 3, 4, 5));
  reader.expect(train(9));
  await go();
  assert.deepEqual(asked, ['t 0,1,2', 't 9']);
});

test('only the least recently read sample is evicted', async () => {
  const { reader, asked, read } = aCoordinator({ windowBytes: 30 });
  for (const place of train(0, 1, 2, 0)) await read(place);
  reader.expect(train(3));
  for (const place of train(3, 0, 2, 1)) await read(place);
  assert.deepEqual(asked, ['t 0', 't 1', 't 2', 't 3', 't 1']);
});

test('one sample is prefetched however small the budget is', () => {
  const { reader, asked } = aCoordinator({ aheadBytes: 5 });
  reader.expect(train(0, 1));
  assert.deepEqual(asked, ['t 0']);
});

test('rereads and failed calls do not change the prefetch budget', async () => {
  const answer = (set: SetName, row: number): string => (row === 1 ? assert.fail('gone') : textOf(set, row));
  const { reader, asked, go, read, time } = aCoordinator({ aheadBytes: 20 }, answer);
  for (const place of train(0, 0, 0)) await read(place);
  time.now += 5000;
  for (const rows of [[1], [2, 3, 4, 5]]) {
    reader.expect(train(...rows));
    await go();
  }
  assert.deepEqual(asked, ['t 0', 't 1', 't 2,3']);
});
