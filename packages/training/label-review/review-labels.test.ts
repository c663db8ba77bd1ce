import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { packBytes } from '@thaw/common/features/pack.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { bySuspicion, decodeScores, reviewedSamples } from '@thaw/tasks/probes/label-review/label-scores.ts';
import { reviewFolds } from '@thaw/tasks/probes/label-review/review-folds.ts';
import { resolvedTinyJob } from '../../../test/support/fixtures/resolved-tiny-job.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import type { Level, SampleRef } from '../cache/level.ts';
import { Superseded } from '../link/inbox.ts';
import { pooledRows, reviewedView } from './pooled-level.ts';
import { poolingExtractor } from './pooling-extractor.ts';
import { type ReviewWork, reviewLabels } from './review-labels.ts';
import { aManifest, anExtractor, aStore } from './testing/reviewed-job.ts';

const manifest = aManifest({ train: 48, validation: 8, test: 8 }, 2);
const context = { job: resolvedTinyJob(), manifest };
const samples = reviewedSamples(manifest);
const refs = samples.map(reviewedView(context.job));
const chunks = [refs.slice(0, 30), refs.slice(30)];
/** Wider than a pooled row. */
const width = 1500;
const source: Level = { key: 'a'.repeat(64), name: 'features', rowBytes: 4 * width };
const pooled = {
  ...pooledRows('b'.repeat(64), { shape: [width], pooling: 'mean', isHalf: false }),
  sourceOf: () => source,
};
const wait = <T>(work: Promise<T>): Promise<T> => work;

/** The last sample of each split looks like the other class. */
function rowOf({ set, index }: SampleRef): Uint8Array {
  const shown = (index + Number(index + 1 === manifest.sets[set]?.ids.length)) % 2;
  const [pattern, noise] = [keyedStream(shown, 'example'), keyedStream(0, 'example', set, index)];
  return viewBytes(Float32Array.from({ length: width }, () => pattern.uniform() + noise.uniform()));
}

/** Each chunk is extracted by a trainer of its own. */
async function extractedFolder(test: TestContext): Promise<string> {
  const folder = await temporaryFolder(test);
  for (const chunk of chunks.keys()) {
    const store = aStore(context, folder);
    const extractor = await poolingExtractor(anExtractor(chunks, { store, level: source, rowOf }), chunks, {
      context,
      store,
      pooled,
      wait,
    });
    await extractor.extract(chunk, []);
    await extractor.flush();
  }
  return folder;
}

function review(folder: string, link: Partial<ReviewWork['link']>) {
  const store = () => Promise.reject(new Error('the disk is full'));
  return reviewLabels({
    context,
    store: aStore(context, folder),
    pooled,
    link: { check() {}, store, ...link },
    revision: 1,
    wait,
  });
}

it('a trainer that has extracted nothing finds the wrong labels of all splits', async (test) => {
  let blob: Uint8Array = new Uint8Array();
  const store = async (bytes: Uint8Array) => {
    blob = bytes;
    return { digest: 'sha256:a', bytes: bytes.length } as const;
  };
  assert.deepEqual(await review(await extractedFolder(test), { store }), { digest: 'sha256:a' });
  assert.deepEqual(new Set(bySuspicion(decodeScores(blob, samples.length)).slice(0, 3)), new Set([47, 55, 63]));
});

it('an error or an empty cache only skips the review, but a newer directive ends it', async (test) => {
  const folder = await extractedFolder(test);
  assert.match((await review(folder, {}))?.skipped ?? '', /the disk is full/);
  assert.match((await review(await temporaryFolder(test), {}))?.skipped ?? '', /cache/);
  const check = () => {
    throw new Superseded();
  };
  await assert.rejects(review(folder, { check }), Superseded);
});

it('pooled features take only the room that the features leave', async (test) => {
  const neededBytes = refs.length * (packBytes(source, 1) + packBytes(pooled.level, 1));
  for (const diskBytes of [neededBytes, neededBytes - 1]) {
    const job = { ...context.job, trainers: { ...context.job.trainers, cache: { diskBytes } } };
    const store = aStore({ job, manifest }, await temporaryFolder(test));
    await store.reserve([{ level: source, refs }], [], 'sharing');
    const plain = anExtractor(chunks, { store, level: source, rowOf });
    assert.equal(
      (await poolingExtractor(plain, chunks, { context, store, pooled, wait })) === plain,
      diskBytes < neededBytes,
    );
  }
});

it("pooled features displace some rows of a later stage's level that does not fit anyway", async (test) => {
  const later: Level = { ...source, key: 'c'.repeat(64) };
  const job = {
    ...context.job,
    trainers: { ...context.job.trainers, cache: { diskBytes: 100 * packBytes(source, 1) } },
  };
  const store = aStore({ job, manifest }, await temporaryFolder(test));
  await store.reserve([{ level: source, refs }], [{ level: later, refs }], 'sharing');
  assert.ok(await store.reserveSpare({ level: pooled.level, refs }));
  const admitted = [source, later].map((level) => refs.filter((ref) => store.isSharable(level, ref)).length);
  assert.deepEqual(admitted, [64, 36 - Math.ceil((64 * packBytes(pooled.level, 1)) / packBytes(source, 1))]);
});

it('a group is in one fold, and every fold has every class', () => {
  const { labels, folds } = reviewFolds(manifest, samples);
  const groups = samples.map(({ set, index }) => manifest.sets[set].groups?.at(index));
  assert.equal(new Set(groups.map((group, i) => `${group} ${folds[i]}`)).size, new Set(groups).size);
  assert.equal(new Set(groups.map((_, i) => `${labels[i]} ${folds[i]}`)).size, 2 * 5);
});
