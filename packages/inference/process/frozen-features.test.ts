import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { createEngine } from '@thaw/engine/create-engine.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import { pooled, upToEmbedding, wholePrefix } from '@thaw/graph/embedding-output.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { decodeImage } from '@thaw/tasks/modalities/images/decoding/decode-image.ts';
import { imageInput } from '@thaw/tasks/modalities/images/to-input.ts';
import type { SampleRef } from '@thaw/training/cache/level.ts';
import { preparedTinyJob, sentJob } from '@thaw/training/testing/prepared-tiny-job.ts';
import { imageSettingsOf } from '../../../test/support/fixtures/image-settings.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { skipWithoutTensorflow } from '../../../test/support/tensorflow.ts';
import { frozenFeatures } from './frozen-features.ts';
import type { Notice } from './messages.ts';

const skip = await skipWithoutTensorflow();
const refsOf = (...indices: number[]): SampleRef[] => indices.map((index) => ({ set: 'train', index, view: 0 }));

/** The mean of each of a layer's 16 channels over its 6 x 6 grid, for a training sample. */
async function meansOf({ graph, weights, job, manifest, dataRoot }: PreparedJob, layer: string, index: number) {
  const [network, settings] = [upToEmbedding(graph, layer), imageSettingsOf(job)];
  const engine = await createEngine({ kind: 'cpu', threads: 1, gpus: 0 });
  const model = engine.loadModel(network, weights, imageInput(settings));
  const file = await readFile(path.join(dataRoot, manifest.sets.train.paths.at(index) as string));
  const program = model.prefixProgram({ from: null, targets: [wholePrefix(network)], blockSize: 1 });
  const [places] = program.run(await decodeImage(file, settings));
  model.dispose();
  return pooled(places as Float32Array, 16, 'mean');
}

test("frozen features are average-pooled over the last frozen layer's feature map", { skip }, async (context) => {
  const cacheDirectory = await temporaryFolder(context);
  const stages = [{ name: 'last', trainable: ['head/**', 'last(1)'], epochs: 1 }];
  const job = await preparedTinyJob(cacheDirectory, { train: { schedule: { stages } } });
  const refs = refsOf(...Array<number>(blockSize).fill(2), 5).map((ref, view) => ({ ...ref, view }));
  const expected = await meansOf(job, 'backbone/block2_relu', 5);
  const notices: Notice[] = [];
  // The two blocks use 32 and 64 microseconds of CPU time, regardless of wall time.
  const used = [1, 2].map((factor) => ({ user: 24 * factor, system: 8 * factor }));
  context.mock.method(process, 'cpuUsage', (before?: object) => (before ? used.shift() : {}));
  const found = await frozenFeatures({ ...sentJob(job), refs, cacheDirectory }, (notice) => notices.push(notice));
  const last = found.rows.at(-1) ?? [];
  assert.deepEqual([found.rows.length, last.length], [refs.length, 16]);
  for (const [i, mean] of expected.entries()) assert.ok(Math.abs(mean - (last[i] as number)) < 1e-5, `channel ${i}`);
  assert.notDeepEqual(found.rows[0], last);
  assert.equal(found.sampleSeconds, 32e-6 / blockSize);
  assert.deepEqual(notices.at(-1), { kind: 'progress', phase: 'features', done: refs.length, total: refs.length });
});

test('an undecodable sample is reported, has no features, and is not counted', { skip }, async (context) => {
  const cacheDirectory = await temporaryFolder(context);
  const prepared = await preparedTinyJob(cacheDirectory);
  const { ids, paths, labels } = prepared.manifest.sets.train;
  await writeFile(path.join(prepared.dataRoot, paths.at(1) as string), 'no picture');
  const sets = { ...prepared.manifest.sets, train: { ids, paths, labels, byteLengths: [] } };
  const job = sentJob({ ...prepared, manifest: { ...prepared.manifest, sets } });
  const bad: string[] = [];
  const { rows, computed } = await frozenFeatures({ ...job, refs: refsOf(0, 1, 2), cacheDirectory }, (notice) => {
    if (notice.kind === 'badSample') bad.push(notice.id);
  });
  assert.deepEqual([rows.map((row) => row?.length), bad], [[16, undefined, 16], [ids.at(1)]]);
  assert.equal(computed, 2);
});

test('features extracted at each cell of a feature map average to the globally pooled features', {
  skip,
}, async (context) => {
  const cacheDirectory = await temporaryFolder(context);
  const stages = [{ name: 'last', trainable: ['head/**', 'last(1)'], epochs: 1 }];
  const job = await preparedTinyJob(cacheDirectory, { train: { schedule: { stages } } });
  const points = Array.from({ length: 36 }, (_, i) => [((i % 6) + 0.5) / 6, (Math.floor(i / 6) + 0.5) / 6] as const);
  const { rows } = await frozenFeatures({ ...sentJob(job), refs: refsOf(5), points, cacheDirectory }, () => undefined);
  const found = pooled(rows[0] as Float32Array, 16, 'mean');
  assert.equal(rows[0]?.length, 36 * 16);
  for (const [i, mean] of (await meansOf(job, 'backbone/block2_relu', 5)).entries())
    assert.ok(Math.abs(mean - (found[i] as number)) < 1e-5, `channel ${i}`);
});
