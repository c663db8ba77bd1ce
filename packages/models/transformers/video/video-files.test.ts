// test/parity/exports/video-card.check.ts runs these exports in PyTorch.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, test } from 'node:test';
import { readFloatTensors } from '@thaw/common/tensors/safetensors.ts';
import { adapterKernels, withAdapters } from '@thaw/graph/adapters/adapters.ts';
import { type HeadLayer, replaceHead } from '@thaw/graph/head.ts';
import { withBlocksUpTo } from '@thaw/graph/head-search/candidates.ts';
import { withSegments } from '@thaw/graph/segments.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { pixelPresets } from '@thaw/tasks/modalities/images/settings.ts';
import { randomWeights } from '@thaw/training/testing/small-model.ts';
import { clipModelNames, writeClipModel } from '../../../../test/support/fixtures/clip-models.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { goldenFile } from '../../../../test/support/golden.ts';
import { readPeftAdapters } from '../../peft/peft-adapters.ts';
import { writeForPeft } from '../../peft/peft-files.ts';
import { requireFormats } from '../../require-formats.ts';
import { openModelSource } from '../../sources/open-model-source.ts';
import { writeFormats, writeModel } from '../../write-model.ts';

const golden = goldenFile(import.meta.url);
const folder = await temporaryFolder({ after });
for (const name of clipModelNames) await writeClipModel(path.join(folder, name), name);

const output: HeadLayer = { kind: 'dense', units: 2, activation: 'softmax', useBias: true };
const motionHead: HeadLayer[] = [
  { kind: 'storedFeatures', grid: 2, precision: 'float16' },
  { kind: 'clipPooling', pooling: 'motion', attention: { heads: 2, probeScale: 1 } },
  output,
];

/** A classifier on the first of the source's two blocks. */
async function classifier(name: string, { width = 24, head = motionHead, cut = 'patch_grid' } = {}) {
  const inputShape = [6, 24, width, 3];
  const source = await openModelSource(`file:${name}`, { baseDirectory: folder, frames: 6, inputShape });
  const graph = replaceHead(withBlocksUpTo(source.graph, 'block_0_add2') ?? source.graph, { cut, head, inputShape });
  const weights = new Map([...randomWeights(graph)].map(([key, tensor]) => [key, source.weights.get(key) ?? tensor]));
  const preprocessing = { ...pixelPresets.torch, height: 24, width, resize: 'squash', frames: 6, framesPerSecond: 4 };
  const facts = { task: 'videoClassification', classes: ['a', 'b'], weightsDigest: '', temperature: 1 } as const;
  return { source, model: { ...facts, graph, weights, preprocessing } };
}

const tensorsIn = async (file: string) => readFloatTensors(await readFile(file), file);
const options = { formats: ['transformers'], endedAt: 0 } as const;

for (const [name, prefix] of [
  ['V-JEPA 2', ''],
  ['X-CLIP', 'vision_model.'],
] as const) {
  test(`the transformers export of ${name} has the pretrained tensors of the blocks before the cut`, async (context) => {
    const out = await temporaryFolder(context);
    await writeFormats(out, (await classifier(name)).model, options);
    const files = resultFiles(out);
    const written = await tensorsIn(files.classifierWeights);
    for (const [key, tensor] of await tensorsIn(path.join(folder, name, 'model.safetensors'))) {
      // The class token is folded into the position embeddings.
      if (/^predictor|class_embedding|position_embedding/.test(key)) continue;
      assert.deepEqual(written.get(key.slice(prefix.length)), /layers?\.1\./.test(key) ? undefined : tensor, key);
    }
    golden(`${name}: config.json`, await readFile(files.classifierConfig, 'utf8'));
    if (prefix === '') golden('video_classifier.py', await readFile(files.classifierModule, 'utf8'));
  });

  test(`PEFT adapters of ${name}, also of its patch embedding, are read back as they were written`, async (context) => {
    const out = await temporaryFolder(context);
    const { source, model } = await classifier(name);
    const adapters = ['patches', 'block_0_query'].map((layer) => ({ layer: `backbone/${layer}`, rank: 2, scale: 1.5 }));
    const graph = withAdapters(model.graph, adapters);
    const weights = new Map([...randomWeights(graph), ...model.weights]);
    const job = {
      task: model.task,
      model: { source: 'hf:a/b', preprocessing: model.preprocessing },
    } as unknown as ResolvedJob;
    const transformersConfig = source.transformersConfig as object;
    assert.ok(
      await writeForPeft(out, { job, graph, weights, transformersConfig, manifest: model }, model.graph, weights),
    );
    const files = resultFiles(out);
    const shapes = [...(await tensorsIn(files.adapterWeights))].map(([key, { shape }]) => `${key} [${shape}]`);
    golden(`${name}: adapters`, shapes);
    golden(
      `${name}: loading the adapters`,
      /^def load.*?eval\(\)/ms.exec(await readFile(files.adapterModule, 'utf8'))?.[0] ?? '',
    );
    const read = await readPeftAdapters('file:model/adapter', { graph: model.graph, source, baseDirectory: out });
    assert.deepEqual(read.weights, new Map(adapters.flatMap(adapterKernels).map((key) => [key, weights.get(key)])));
  });
}

test('the exported encoder of a model with several segments takes one segment at a time', async (context) => {
  const { source, model } = await classifier('X-CLIP');
  const out = await temporaryFolder(context);
  const backbone = withSegments(source.graph, { from: 1, to: 2 });
  const graph = replaceHead(backbone, { cut: 'patch_grid', head: motionHead, inputShape: [12, 24, 24, 3] });
  await writeFormats(out, { ...model, graph, weights: randomWeights(graph) }, options);
  const { classifierConfig, classifierModule } = resultFiles(out);
  assert.equal(JSON.parse(await readFile(classifierConfig, 'utf8')).num_frames, 6);
  assert.match(await readFile(classifierModule, 'utf8'), /\[batch, 12, 3, 24, 24\].*unflatten\(1, \(-1, 6\)\)/s);
});

test('a model that continues from a trained one has the same transformers export', async () => {
  const { model } = await classifier('V-JEPA 2');
  const [first, second] = [path.join(folder, 'first'), path.join(folder, 'second')];
  await writeModel(first, model, { ...options, formats: ['safetensors', 'transformers'] });
  const source = await openModelSource('file:first', { baseDirectory: folder });
  const graph = replaceHead(source.graph, { cut: source.defaultCut, head: motionHead, inputShape: [6, 24, 24, 3] });
  await writeFormats(second, { ...model, graph, weights: new Map([...model.weights, ...source.weights]) }, options);
  for (const file of ['classifierWeights', 'classifierConfig', 'classifierHead', 'classifierModule'] as const)
    assert.deepEqual(await readFile(resultFiles(second)[file]), await readFile(resultFiles(first)[file]), file);
});

test('the transformers format refuses a video model that its classes would compute differently', async () => {
  const head: HeadLayer[] = [{ kind: 'attentivePooling', heads: 2 }, output];
  for (const [{ model }, message] of [
    [await classifier('VideoMAE'), /not V-JEPA 2 or X-CLIP/],
    [await classifier('V-JEPA 2', { head, cut: 'block_0_add2' }), /final normalization/],
    [await classifier('V-JEPA 2', { width: 32 }), /not square/],
  ] as const)
    assert.throws(() => requireFormats(model, ['transformers']), { code: 'NotSupported', message });
});
