import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { uniqueOrigin } from '@thaw/common/features/pack.ts';
import { packFolder } from '@thaw/common/features/pack-folder.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { newBoardBuffer, progressBoard } from '../link/progress-board.ts';
import { noFeatureCounts } from './feature-counts.ts';
import { featureSource } from './feature-source.ts';
import { FeatureStore } from './feature-store.ts';
import { cachedInput, type LoadBlock } from './input-level.ts';
import type { Level, SampleRef } from './level.ts';
import { memoryRows } from './tiers/memory-rows.ts';
import { PackTier } from './tiers/pack-tier.ts';

const blockSize = 4;
const level: Level = { key: 'a'.repeat(64), name: 'pixels', rowBytes: 1 };
const refs = (...indices: number[]): SampleRef[] => indices.map((index) => ({ set: 'train', index, view: 0 }));

/** A trainer with no memory budget and its cache in `root`, for a stage that starts from one-byte images. */
function aTrainer(root: string) {
  const counts = noFeatureCounts();
  const log = { warn: (_: object, text: string) => assert.fail(text) } as unknown as Logger;
  const keyOf = ({ index }: SampleRef): string => String(index).padStart(32, '0');
  const local = new PackTier({ store: packFolder(root, () => 1e6), origin: uniqueOrigin(), counts, log });
  const store = new FeatureStore({ memory: memoryRows(0), local, keyOf });
  const decode = async (wanted: readonly SampleRef[]) => {
    await delay(20);
    const input = new Uint8Array(blockSize);
    for (const [row, { index }] of wanted.entries()) input[row] = index + 10;
    return { input, present: wanted.map(() => true) };
  };
  const source = featureSource({
    level: null,
    boundaryFloats: 1,
    inputLevel: level,
    store,
    counts,
    blockSize,
    routes: [{ from: null, passes: [], start: (input) => () => [Float32Array.from(input)] }],
    loadBlock: cachedInput({ level, store, counts, blockSize, loadBlock: decode }).loadBlock,
    board: progressBoard(newBoardBuffer()),
    wait: (work) => work,
    checkCanceled: async () => {},
  });
  const epoch = async (...indices: number[]) => {
    await source.fill(refs(...indices));
    await source.prepare(refs(...indices));
    return [...source.rows(refs(...indices), indices.length).features];
  };
  return { counts, epoch };
}

test('a trainer reuses images decoded by another process after verifying one batch of them', async (context: TestContext) => {
  const root = await temporaryFolder(context);
  const first = aTrainer(root);
  await first.epoch(0, 1, 2, 3);
  const second = aTrainer(root);
  assert.deepEqual(await second.epoch(4, 5), [14, 15]);
  await first.epoch(6, 7);
  assert.deepEqual([first.counts.decoded, second.counts.decoded], [6, 2]);

  const all = [0, 1, 2, 3, 4, 5, 6, 7];
  for (let epoch = 0; epoch < 3; epoch++) {
    assert.deepEqual(
      await second.epoch(...all),
      all.map((index) => index + 10),
    );
    assert.equal(second.counts.decoded, 2 + blockSize);
  }
  assert.deepEqual(
    second.counts.choices.map(({ level: name, otherBits }) => [name, !otherBits]),
    [['pixels', true]],
  );
});

test('the data loader is not asked to prefetch samples whose pixels are already cached', async () => {
  const store = new FeatureStore({ memory: memoryRows(10) });
  store.memory.reserveLevels([{ level, refs: refs(0, 1) }]);
  const named: (readonly SampleRef[] | undefined)[] = [];
  const loadBlock: LoadBlock = async (_, following) => {
    named.push(following);
    return { input: new Uint8Array(blockSize), present: [true] };
  };
  const load = cachedInput({ level, store, counts: noFeatureCounts(), blockSize, loadBlock }).loadBlock;
  await load(refs(0));
  await load(refs(1), refs(2, 0, 3));
  assert.deepEqual(named, [[], refs(2, 3)]);
});

test('a decoded block is freed with its last row, and cached rows are never freed', async () => {
  const store = new FeatureStore({ memory: memoryRows(10) });
  store.memory.reserveLevels([{ level, refs: refs(0, 1, 2) }]);
  const input = Uint8Array.of(7, 0, 9, 0);
  const loadBlock: LoadBlock = async () => ({ input, present: [true, false, true] });
  const { loadRows, releaseRow } = cachedInput({ level, store, counts: noFeatureCounts(), blockSize, loadBlock });
  const lengths = (await loadRows(refs(0, 1, 2), [])).map((row) => {
    releaseRow(row);
    releaseRow(row);
    return input.length;
  });
  assert.deepEqual(lengths, [4, 4, 0]);
  const cached = await loadRows(refs(0, 2), []);
  cached.forEach(releaseRow);
  assert.deepEqual(cached, [Uint8Array.of(7), Uint8Array.of(9)]);
});
