import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { PieceList } from '@thaw/common/data/columns.ts';
import type { DataManifest } from '@thaw/common/data/manifest.ts';
import { writeManifest } from '@thaw/common/data/manifest-file.ts';
import { packAnnotations } from '@thaw/common/labels/annotations.ts';
import { smallFloatsMax, storedFormOf } from '@thaw/common/tensors/large-tensor.ts';
import { writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import { tensorDigest } from '@thaw/common/tensors/weight-digests.ts';
import type { Welcome__Output } from '@thaw/proto/gen/thaw/v1/Welcome.ts';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import type { CommsLink } from '../link/comms-link.ts';
import { randomWeights, smallGraph } from '../testing/small-model.ts';
import { fetchJob, programOptions, withWeights } from './job-context.ts';

const graph = smallGraph();
const loss = { kind: 'crossEntropy' };
const job = {
  task: 'imageClassification',
  data: { shards: 2 },
  train: { seed: 5, loss },
  stages: [{ select: ['head/**'] }],
};
const columns = (...ids: string[]) => ({ ids, paths: ids, labels: ids.map(() => 0), byteLengths: [] });
const sets = { train: columns('a', 'b', 'c'), validation: columns(), test: columns() };
/** Conversations of four tokens, of which one, two and three are learned. */
const masks = new PieceList();
for (const learned of [1, 2, 3]) {
  const size = { kind: 'mask', width: 4, height: 1 } as const;
  masks.push(packAnnotations({ ...size, mask: { ...size, classes: new Uint8Array(4).fill(1, 4 - learned) } }));
}
const replies = { ...sets, train: { ...sets.train, regions: masks.packed() } };
const previousGraph = { layers: [{ weights: [{ name: 'old/kernel', shape: [2, 3] }] }] };

/** Fetches a job whose weights lie in two blobs, the second of which has `more`. Blobs are named by what they hold. */
async function fetched(context: TestContext, more: Weights, changes: Partial<Welcome__Output> = {}) {
  const cacheDirectory = await folderWith(context, {
    drawn: writeSafetensors(randomWeights(graph)),
    more: writeSafetensors(more),
  });
  const described: Readonly<Record<string, object>> = { job, graph, previousGraph, chat: { ...job, task: 'chat' } };
  const manifests: Readonly<Record<string, DataManifest['sets']>> = { manifest: sets, replies };
  const link = {
    fetch: async (name: string) =>
      manifests[name]
        ? writeManifest({ classes: ['only'], sets: manifests[name], digest: '' })
        : Buffer.from(JSON.stringify(described[name])),
    fetchFile: async (name: string) => path.join(cacheDirectory, name),
  } as unknown as CommsLink;
  const welcome = {
    jobDigest: 'job',
    graphDigest: 'graph',
    manifestDigest: 'manifest',
    weightsDigests: ['drawn', 'more'],
    previousGraphDigest: '',
    dataRoot: '/data',
    sharedFolder: '',
    stageGpuBytes: [],
    ...changes,
  } as Welcome__Output;
  return withWeights(await fetchJob(link, welcome), { link, welcome, log: { warn: () => undefined }, cacheDirectory });
}

const filled = (value: number, length: number): Tensor => ({
  shape: [length],
  data: new Float32Array(length).fill(value),
});

test("a trainer loads a job's settings, model, dataset manifest and shards", async (context) => {
  const { source, manifest, shards, ...rest } = await fetched(context, new Map());
  assert.deepEqual(rest, { job, graph: JSON.parse(JSON.stringify(graph)), dataRoot: '/data', stageGpuBytes: [] });
  assert.deepEqual(
    [source.size, manifest.classes, shards.map(({ length }) => length)],
    [randomWeights(graph).size, ['only'], [2, 1]],
  );
});

test("a job that monitors forgetting is rejected if the original classifier's weights are missing", async (context) => {
  await assert.rejects(fetched(context, new Map(), { previousGraphDigest: 'previousGraph' }), {
    code: 'ModelInvalid',
    message: 'old/kernel: found shape none; expected 2x3',
  });
});

test('a trainer memory-maps large frozen tensors without changing the values', async (context) => {
  const more = {
    small: filled(1, smallFloatsMax),
    one: filled(2, smallFloatsMax + 1),
    other: filled(3, smallFloatsMax + 1),
  };
  const { source } = await fetched(context, new Map(Object.entries(more)));
  const inFile = [...source].filter(([, tensor]) => storedFormOf(tensor)?.bytes).map(([name]) => name);
  assert.deepEqual(inFile.sort(), ['one', 'other']);
  for (const name of ['one', 'other'] as const)
    assert.equal(tensorDigest(source.get(name) as Tensor), tensorDigest(more[name]));
});

test("a training stage uses the job's seed, task and loss settings", () => {
  const ofStage = { trainable: ['head/output/bias'], microBatch: 4 };
  const expected = { ...ofStage, seed: 5, blockSize: 32, task: job.task, loss, lossPositionsMax: 7 };
  assert.deepEqual(programOptions({ job, graph, lossPositionsMax: 7 } as never, ofStage), expected);
});

test('a trainer computes the typical and maximum length of the replies in a chat dataset', async (context) => {
  const { usualWeight, lossPositionsMax } = await fetched(context, new Map(), {
    jobDigest: 'chat',
    manifestDigest: 'replies',
  });
  assert.deepEqual([usualWeight, lossPositionsMax], [2, 3]);
});
