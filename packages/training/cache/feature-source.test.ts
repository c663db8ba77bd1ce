import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StageProgram } from '@thaw/engine/engine.ts';
import { newBoardBuffer, progressBoard } from '../link/progress-board.ts';
import { noFeatureCounts, samplesComputed, takeCounts, takeSavings } from './feature-counts.ts';
import type { SampleRef } from './level.ts';
import { programSource } from './program-source.ts';
import type { StoreFit } from './store-fit.ts';

const blockSize = 4;

/** A source over one-byte images whose only feature is the byte; sample 3 is bad. */
function aSource(budgetBytes: number) {
  const loaded: string[] = [];
  const told: string[] = [];
  const said: StoreFit[] = [];
  const output = new Float32Array(blockSize);
  const program = {
    partition: { boundary: ['byte'], boundaryFloats: 1 },
    // An engine may write each block over the one before.
    startFeatures(input: Uint8Array) {
      output.set(input);
      return () => [output];
    },
  } as unknown as StageProgram;
  const counts = noFeatureCounts();
  const source = programSource({
    program,
    blockSize,
    memoryBytes: budgetBytes,
    counts,
    board: progressBoard(newBoardBuffer()),
    checkCanceled: async () => {},
    onFull: (fit) => said.push(fit),
    loadBlock: async (refs, following = []) => {
      loaded.push(refs.map(({ index }) => index).join());
      told.push(following.map(({ index }) => index).join());
      const input = new Uint8Array(blockSize);
      for (const [row, ref] of refs.entries()) input[row] = ref.index + 10;
      return { input, present: refs.map((ref) => ref.index !== 3) };
    },
  });
  const refs = (...indices: number[]): SampleRef[] => indices.map((index) => ({ set: 'train', index, view: 0 }));
  return { source, counts, refs, loaded, told, said };
}

test('features that fit in the cache are computed once', async () => {
  const { source, counts, refs } = aSource(1000);
  await source.fill(refs(0, 1, 2, 3, 4, 5));
  await source.prepare(refs(5, 3, 0));
  assert.deepEqual([samplesComputed(counts), counts.memoryHits], [5, 3]);
  const { features, present } = source.rows(refs(5, 3, 0), 4);
  assert.deepEqual([...features], [15, 0, 10, 0]);
  assert.deepEqual(present, [true, false, true]);
});

test('features that do not fit in the cache are recomputed with the same values', async () => {
  const { source, refs } = aSource(8);
  await source.fill(refs(0, 1, 2, 4, 5, 6));
  await source.prepare(refs(6, 0));
  assert.deepEqual([...source.rows(refs(6, 0), 2).features], [16, 10]);
  await source.prepare(refs(5, 6));
  assert.deepEqual([...source.rows(refs(5, 6), 2).features], [15, 16]);
});

test('filling the feature cache stops decoding samples once the cache is full', async () => {
  const { source, counts, refs, loaded, said } = aSource(12);
  await source.fill(refs(0, 1, 2, 4, 5, 6, 7));
  assert.deepEqual(loaded, ['0,1,2']);
  await source.fill(refs(0, 1, 2, 4, 5, 6, 7));
  await source.fill(refs(8, 9));
  assert.deepEqual(loaded, ['0,1,2']);
  assert.deepEqual(said, [{ cached: 3, wanted: 7, cachedBytes: 12, wantedBytes: 28, what: 'features', disk: 'none' }]);
  assert.deepEqual([samplesComputed(counts), counts.misses], [3, 0]);
});

test('no cache-full message is logged if the features fill the cache exactly', async () => {
  const { source, refs, said } = aSource(12);
  await source.fill(refs(0, 1, 2));
  assert.deepEqual(said, []);
});

test('samples whose features do not fit in the cache are prefetched, and share blocks with those of the next step', async () => {
  const { source, counts, refs, loaded } = aSource(4);
  await source.fill(refs(0, 1, 2, 4, 5, 6));
  await source.prepare(refs(0, 1, 2), () => refs(4, 5));
  assert.deepEqual(loaded, ['0', '1,2,4,5']);
  await source.prepare(refs(4, 5), () => refs(6, 0));
  assert.deepEqual(loaded, ['0', '1,2,4,5', '6']);
  assert.deepEqual([...source.rows(refs(4, 5), 2).features], [14, 15]);
  await source.prepare(refs(1, 6));
  assert.deepEqual(loaded.slice(3), ['1'], 'another step than announced came');
  assert.deepEqual([...source.rows(refs(1, 6), 2).features], [11, 16]);
  assert.equal(counts.misses, 6);
});

test("the data loader is told the next step's samples in advance, for prefetching", async () => {
  const { source, refs, loaded, told } = aSource(4);
  await source.fill(refs(0));
  await source.prepare(refs(1, 2, 4, 5, 6, 7, 8, 9, 10, 11), () => refs(12, 13, 14, 15, 16));
  assert.deepEqual(loaded, ['0', '1,2,4,5', '6,7,8,9', '10,11,12,13', '14,15,16']);
  assert.deepEqual(told, ['', '6,7,8,9,10,11,12,13,14,15,16', '10,11,12,13,14,15,16', '14,15,16', '']);
  assert.deepEqual([...source.rows(refs(1, 6, 10), 3).features], [11, 16, 20]);
});

test('every use of cached features after the first counts as time saved by the cache', async () => {
  const { source, counts, refs } = aSource(1000);
  const ofDirective = async (uses: number) => {
    await source.fill(refs(0, 1, 2));
    for (let use = 0; use < uses; use++) await source.prepare(refs(0, 1, 2));
    takeCounts(counts);
    return takeSavings(counts);
  };
  assert.deepEqual(await ofDirective(0), { samples: 0, seconds: 0 });
  assert.deepEqual(await ofDirective(1), { samples: 0, seconds: 0 });
  const ofTwo = await ofDirective(2);
  const ofOne = await ofDirective(1);
  assert.deepEqual([ofTwo.samples, ofOne.samples], [6, 3]);
  assert.ok(ofOne.seconds > 0 && Math.abs(ofTwo.seconds / ofOne.seconds - 2) < 1e-9, `${ofTwo.seconds} s`);
});

test('the feature source throws if features are read before prepare() has loaded them', async () => {
  const { source, refs } = aSource(1000);
  assert.throws(() => source.rows(refs(7), 1), /train\/7\/0 were not prepared/);
});
