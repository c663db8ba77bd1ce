import assert from 'node:assert/strict';
import { appendFile, mkdir } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { capturedWorld } from '@thaw/cli/testing/captured-world.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { writeClipModel } from '../../../test/support/fixtures/clip-models.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { writeTinyModel } from '../../../test/support/fixtures/tiny-model.ts';
import { writeTinyEncoder } from '../../../test/support/fixtures/tiny-pairs.ts';
import { openEmbedder } from './embedder.ts';

async function aFolder(context: TestContext) {
  const folder = await temporaryFolder(context);
  const world = capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache') });
  const open = (model: string, set: readonly string[] = [], areClips = false) =>
    openEmbedder(world, model, { folder, set, areClips: async () => areClips });
  return { folder, world, open };
}

const preset = 'model.input.preset=unit';

it('thaw embed mean-pools image and video features from a configurable backbone layer', async (context) => {
  const { folder, open } = await aFolder(context);
  await writeTinyModel(path.join(folder, 'net'));
  const mean = 'head/global_average_pooling';
  const digests = new Set<string>();
  const cases = [
    [[], false, 'imageClassification', [24, 24, 3], mean, 16],
    [['model.input.size=12'], false, 'imageClassification', [12, 12, 3], mean, 16],
    [['model.cut=block1_relu'], false, 'imageClassification', [24, 24, 3], mean, 8],
    [['model.cut=avg_pool'], false, 'imageClassification', [24, 24, 3], 'backbone/avg_pool', 16],
    [['model.input.frames=2'], true, 'videoClassification', [2, 24, 24, 3], mean, 16],
  ] as const;
  for (const [set, areClips, ...expected] of cases) {
    const { task, graph, weights, embedding, width, digest } = await open('net', [preset, ...set], areClips);
    const needed = graph.layers.flatMap((layer) => layer.weights.map(({ name }) => name));
    assert.deepEqual(new Set(weights.keys()), new Set(needed));
    assert.deepEqual([task, inputShapeOf(graph), embedding.layer, width], expected);
    assert.deepEqual([graph.output, embedding.pooling, embedding.isNormalised], [embedding.layer, 'mean', false]);
    digests.add(digest);
  }
  assert.equal(digests.size, cases.length);
});

it('thaw embed recognizes a VideoMAE model as a video model without being told the input type', async (context) => {
  const { folder, world, open } = await aFolder(context);
  await writeClipModel(path.join(folder, 'clips'), 'VideoMAE');
  assert.equal((await open('clips')).task, 'videoClassification');
  await open('builtin:mobilenetV2', ['model.weights.none={}', 'model.input.size=32']);
  assert.match(world.stderrText(), /^warning: .* random weights/m);
});

it('thaw embed samples video frames uniformly by default, and densely on request', async (context) => {
  const { folder, open } = await aFolder(context);
  await writeClipModel(path.join(folder, 'clips'), 'X-CLIP');
  const digests = new Set<string>();
  const cases = [
    [[], 'uniform', 6],
    [['model.input.segments=2'], 'uniform', 12],
    [['model.input.sampling=dense'], 'dense', 6],
    [['model.input.sampling=center'], undefined, 6],
  ] as const;
  for (const [set, ...expected] of cases) {
    const { preprocessing, graph, width, digest } = await open('clips', set);
    assert.deepEqual([Object(preprocessing).sampling, inputShapeOf(graph)[0], width], [...expected, 32]);
    digests.add(digest);
  }
  assert.equal(digests.size, cases.length);
});

it('the text length for embeddings is limited by the model.input.tokens option', async (context) => {
  const { folder, open } = await aFolder(context);
  await writeTinyEncoder(folder, 'bert');
  for (const [wanted, expected] of [
    [8, { tokens: 8, tokensMax: 8 }],
    [51, { tokens: 16, tokensMax: 51 }],
    [52, { tokens: 16 }],
  ] as const) {
    const { task, preprocessing, width } = await open('bert', [`model.input.tokens=${wanted}`]);
    const { tokenizer: _tokenizer, ...settings } = preprocessing as Record<string, unknown>;
    assert.deepEqual([task, width, settings], ['textClassification', 8, expected]);
  }
});

it('the error for an invalid embedding setting names the setting, such as "--set model.cut"', async (context) => {
  const { folder, open } = await aFolder(context);
  await writeTinyModel(path.join(folder, 'net'));
  await mkdir(path.join(folder, 'empty'));
  for (const [model, set, message] of [
    ['net', [], /^--set model\.input: found no preset(?!.*spec\.)/s],
    ['net', [preset, 'model.cut=none'], /^--set model\.cut: /],
    ['empty', [], /^(?!spec\.|--set|model\.source)/],
    ['builtin:none', [], /^(?!spec\.|--set|model\.source|.*does not exist)/],
    ['timm/resnet18', [], / hf:timm\/resnet18$/],
    ['out/digits', [], /^out\/digits: does not exist; .*a1_in1k$/],
    ['empty/digits', [], /^empty\/digits: does not exist; .*a1_in1k$/],
  ] as const) {
    await assert.rejects(open(model, set), { message });
  }
});

it('the checksum that identifies an embedding model covers its token limit, tokenizer and pooling mode', async (context) => {
  const { folder, open } = await aFolder(context);
  await writeTinyEncoder(folder, 'bert');
  const digests = [(await open('bert')).digest, (await open('bert', ['model.input.tokens=20'])).digest];
  await appendFile(path.join(folder, 'bert/tokenizer.json'), '\n');
  digests.push((await open('bert')).digest);
  const steps = ['Transformer', 'Pooling'].map((type) => ({ type, path: type === 'Pooling' ? 'p' : '' }));
  await writeFiles(folder, {
    'bert/modules.json': JSON.stringify(steps),
    'bert/p/config.json': '{"pooling_mode": "cls"}',
  });
  digests.push((await open('bert')).digest);
  assert.equal(new Set(digests).size, 4);
});

it('thaw embed does not let --set change the settings of a model that Thaw trained', async (context) => {
  const { folder, open } = await aFolder(context);
  await writeFiles(folder, { [resultFiles('copied').report]: '', [resultFiles('begun').jobMark]: '' });
  for (const model of ['copied', 'begun']) {
    await assert.rejects(open(model, [preset]), { code: 'NotSupported', message: /^--set .* trained model/ });
  }
});
