import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import timers, { setImmediate as turn } from 'node:timers/promises';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { packBytes, uniqueOrigin } from '@thaw/common/features/pack.ts';
import { packFolder } from '@thaw/common/features/pack-folder.ts';
import { aLevel } from '@thaw/common/features/testing/pack-store-contract.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { noFeatureCounts } from '../feature-counts.ts';
import { PackTier } from './pack-tier.ts';

const keyOf = (n: number): string => String(n).padStart(32, '0');

/** Returns a function that opens the tier of another trainer of the same job. */
async function aJob(context: TestContext, { level = aLevel('a'), budgetBytes = 1e9 } = {}) {
  const [root, origin] = [await temporaryFolder(context), uniqueOrigin()];
  return async () => {
    const [counts, warnings] = [noFeatureCounts(), [] as string[]];
    const log = { warn: (_: unknown, text?: string) => void warnings.push(String(text)) };
    const tier = new PackTier({ store: packFolder(root, () => budgetBytes), origin, counts, log });
    await tier.scan(level);
    const add = async (...samples: number[]) => {
      await tier.reserve([{ level, samples: samples.map(keyOf) }]);
      for (const n of samples) tier.add(level, keyOf(n), new Uint8Array(level.rowBytes).fill(n));
    };
    return {
      tier,
      level,
      counts,
      warnings,
      add,
      store: (...samples: number[]) => add(...samples).then(() => tier.flush()),
      read: async (...samples: number[]) => (await tier.read(level, samples.map(keyOf))).map((row) => row?.[0]),
      async flipByte(offset: number) {
        const file = path.join(root, level.key, (await tier.store.list(level))[0] as string);
        const bytes = await readFile(file);
        await writeFile(file, bytes.with(offset, ~(bytes.at(offset) as number)));
      },
    };
  };
}

test('a cache entry is readable by its writer at once, and by other processes after a flush', async (context) => {
  const open = await aJob(context);
  const writer = await open();
  await writer.add(1, 2);
  assert.deepEqual([await writer.read(2, 3), await (await open()).read(2)], [[2, undefined], [undefined]]);
  await writer.tier.flush();
  assert.deepEqual(await (await open()).read(2, 1, 2), [2, 1, 2]);
});

test('nearby entries of a cache file are fetched in a single range read', async (context) => {
  const { tier, store, read } = await (await aJob(context))();
  await store(...Array.from({ length: 100 }, (_, n) => n));
  const { mock } = context.mock.method(tier.store, 'read');
  assert.deepEqual(await read(90, 3, 1), [90, 3, 1]);
  assert.deepEqual(
    mock.calls[0]?.arguments[1].map(({ bytes }) => bytes),
    [3 * 1004, 1004],
  );
});

test('a corrupt cache entry is reported once and can be replaced', async (context) => {
  const open = await aJob(context);
  const first = await open();
  await first.store(1, 2, 3);
  await first.flipByte(-10);
  assert.deepEqual(
    [await first.read(1, 3), await first.read(3), first.counts.corrupt],
    [[1, undefined], [undefined], 1],
  );
  await first.store(3);
  const later = await open();
  assert.deepEqual([await later.read(1, 2, 3), later.counts.corrupt], [[1, 2, 3], 0]);
});

test('a cache file with a corrupt index is reported once and ignored', async (context) => {
  const open = await aJob(context);
  const first = await open();
  await first.store(1);
  await first.flipByte(0);
  const { tier, level, read, counts } = await open();
  await tier.scan(level);
  assert.deepEqual([await read(1), counts.corrupt], [[undefined], 1]);
});

test('an evicted cache file does not count as corrupt', async (context) => {
  const { tier, level, store, read, counts } = await (await aJob(context))();
  await store(1, 2);
  await tier.store.reserve([], 1e9);
  assert.deepEqual(await read(1), [undefined]);
  await tier.scan(level);
  assert.deepEqual([tier.has(level, keyOf(2)), counts.corrupt], [false, 0]);
});

test('a cache that is too small for all features reserves its space for the highest-priority ones', async (context) => {
  const { tier } = await (await aJob(context, { budgetBytes: 4.5 * packBytes(aLevel('a'), 1) }))();
  const demands = ['a', 'b', 'c'].map((digit) => ({ level: aLevel(digit), samples: [3, 1, 2].map(keyOf) }));
  assert.equal(await tier.reserve(demands), false);
  const admitted = demands.map(({ level, samples }) =>
    samples.filter((sample) => tier.admits(level, sample)).map(Number),
  );
  assert.deepEqual(admitted, [[3, 1, 2], [3], []]);
});

test('a cache write to a full disk causes a warning and does not block later writes', async (context) => {
  const { tier, store, read, warnings } = await (await aJob(context))();
  context.mock.method(tier.store, 'write', async () => 'the disk is full', { times: 1 });
  await store(1);
  assert.deepEqual([await read(1), warnings.length], [[undefined], 1]);
  await store(1);
  assert.deepEqual(await read(1), [1]);
});

test('a failed background write to the cache makes the next flush() fail', async (context) => {
  const { tier, level, add } = await (await aJob(context))();
  context.mock.method(tier.store, 'write', () => Promise.reject(new Error('unavailable')));
  await add(1);
  tier.retain([level]);
  await turn();
  await assert.rejects(tier.flush(), /unavailable/);
});

test('slow cache storage throttles the writer while pending entries stay readable', async (context) => {
  const { tier, add, read } = await (await aJob(context, { level: aLevel('a', 24e6) }))();
  const writes: ((refusal: null) => void)[] = [];
  context.mock.method(tier.store, 'write', () => new Promise((resolve) => writes.push(resolve)));
  const isThrottled = () => Promise.race([tier.throttle().then(() => false), turn(true)]);
  await add(1, 2);
  assert.equal(await isThrottled(), false);
  await add(3);
  assert.deepEqual([await isThrottled(), await read(1, 3)], [true, [1, 3]]);
  writes[0]?.(null);
  assert.equal(await isThrottled(), false);
});

test('buffered cache entries are written after a minute, even without a flush', async (context) => {
  const open = await aJob(context);
  const { add } = await open();
  await add(1);
  const later = performance.now() + 61_000;
  context.mock.method(performance, 'now', () => later);
  await add(2);
  await turn();
  assert.deepEqual(await (await open()).read(1, 2), [1, 2]);
});

test('cache entries become readable again after transient disk errors', async (context) => {
  const { tier, level, store, read, warnings } = await (await aJob(context))();
  const failing = () => Promise.reject(new ThawError('StorageFailed', 'ESTALE'));
  const pause = context.mock.method(timers, 'setTimeout', async () => {});
  syncBuiltinESMExports();
  context.after(() => {
    pause.mock.restore();
    syncBuiltinESMExports();
  });
  context.mock.method(tier.store, 'write', failing, { times: 5 });
  context.mock.method(tier.store, 'read', failing, { times: 8 });
  await store(1);
  assert.deepEqual([tier.fits(level), await read(1), warnings.length], [true, [undefined], 1]);
  await tier.scan(level);
  assert.deepEqual(await read(1), [1]);
});
