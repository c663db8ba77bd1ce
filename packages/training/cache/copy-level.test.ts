import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { machineBudget } from '@thaw/common/features/folder-budget.ts';
import { packFolder } from '@thaw/common/features/pack-folder.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { newBoardBuffer, progressBoard } from '../link/progress-board.ts';
import { cachedCopies } from './copy-level.ts';
import { noFeatureCounts } from './feature-counts.ts';
import { FeatureStore } from './feature-store.ts';
import type { SampleRef } from './level.ts';
import { memoryRows } from './tiers/memory-rows.ts';
import { PackTier } from './tiers/pack-tier.ts';

const rowBytes = 8;
const refs = Array.from({ length: 10 }, (_, index): SampleRef => ({ set: 'train', index, view: 3 }));

/** A process whose copy of a sample is filled with the result of `make`, or is unreadable if that is null. */
function aProcess(folder: string, name: string, make: (index: number) => number | null, comparedCopies = 2) {
  const [made, problems, counts] = [[] as SampleRef[], [] as string[], noFeatureCounts()];
  const origin = { check: name.repeat(32), machine: name.repeat(32) };
  const [packs, log] = [packFolder(folder, machineBudget()), { warn: () => undefined }];
  const store = new FeatureStore({
    memory: memoryRows(0),
    shared: new PackTier({ store: packs, origin, counts, log, onProblem: (problem) => problems.push(problem) }),
    keyOf: ({ index }) => String(index).padStart(32, '0'),
  });
  const copies = cachedCopies(
    { key: 'format', rowBytes },
    {
      store,
      counts,
      board: progressBoard(newBoardBuffer()),
      blockSize: 4,
      comparedCopies,
      wait: (work) => work,
      checkCanceled: async () => undefined,
      async loadBlock(block) {
        made.push(...block);
        const values = block.map(({ index }) => make(index));
        const input = Uint8Array.from({ length: 4 * rowBytes }, (_, at) => values[Math.floor(at / rowBytes)] ?? 0);
        return { input, present: values.map((value) => value !== null) };
      },
    },
  );
  const read = async () => {
    await copies.fill(refs);
    return (await copies.loadRows(refs.slice(-4), [])).map((row) => (row === 'bad' ? row : row[0]));
  };
  return { made, problems, read };
}

const [identity, lastFour] = [(index: number) => index, [6, 7, 8, 9]];

it("uses another process's copies after making two of them again", async (context) => {
  const folder = await temporaryFolder(context);
  await aProcess(folder, 'a', identity).read();
  const trainer = aProcess(folder, 'b', identity);
  assert.deepEqual(await trainer.read(), lastFour);
  assert.deepEqual([trainer.made.map(({ isOptional }) => isOptional), trainer.problems], [[true, true], []]);
});

it("makes all copies again if another process's differ, and reports that", async (context) => {
  const folder = await temporaryFolder(context);
  await aProcess(folder, 'a', (index) => index + 100).read();
  const trainer = aProcess(folder, 'b', identity);
  assert.deepEqual(await trainer.read(), lastFour);
  assert.deepEqual([trainer.made.length, trainer.problems.length], [2 + refs.length, 1]);
});

it('uses the copies of originals that can no longer be read', async (context) => {
  const folder = await temporaryFolder(context);
  await aProcess(folder, 'a', identity).read();
  const refuse = () => {
    throw new ThawError('SourceNotFound', 'access denied');
  };
  for (const make of [() => null, refuse]) assert.deepEqual(await aProcess(folder, 'b', make).read(), lastFour);
});

it('makes no copy again in a process that compares none', async (context) => {
  const folder = await temporaryFolder(context);
  await aProcess(folder, 'a', identity).read();
  const pod = aProcess(folder, 'b', identity, 0);
  assert.deepEqual([await pod.read(), pod.made], [lastFour, []]);
});
