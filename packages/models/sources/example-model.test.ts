import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { replaceHead } from '@thaw/graph/head.ts';
import { blocksOf } from '@thaw/graph/stages/blocks.ts';
import { partitionFor } from '@thaw/graph/stages/partition.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { readLayersModelFile } from '../keras/layers-model-file.ts';
import { writeLayersModel } from './example-model.ts';
import type { ModelSource } from './model-source.ts';
import { openModelSource } from './open-model-source.ts';

const inputShape = [96, 96, 3];
let source: ModelSource;
let graph: Graph;

before(async () => {
  source = await openModelSource('example:nsfwjs-mobilenet-v2', {
    baseDirectory: '.',
    cacheDirectory: cacheDirectory(process.env),
  });
  const output = { kind: 'dense', units: 3, activation: 'softmax', useBias: true } as const;
  const head = [{ kind: 'globalAveragePooling' }, output] as const;
  graph = replaceHead(source.graph, { cut: source.defaultCut, head, inputShape });
});

test('the backbone of the example MobileNetV2 ends before its pretrained classifier', () => {
  assert.equal(source.defaultCut, 'out_relu');
  assert.equal(graph.layers.find(({ path }) => path === 'backbone/out_relu')?.outputShape.join(), '3,3,1280');
});

test('the example MobileNetV2 is divided into named blocks for gradual unfreezing', () => {
  const bottlenecks = Array.from({ length: 16 }, (_, i) => `block_${i + 1}`);
  assert.deepEqual(
    blocksOf(graph).map(({ name }) => name),
    ['Conv1', 'expanded_conv_depthwise', 'expanded_conv_project', ...bottlenecks, 'Conv_1'],
  );
});

test('every backbone layer with weights belongs to exactly one MobileNetV2 block', () => {
  const inBlocks = blocksOf(graph).flatMap(({ layers }) => layers);
  const weighted = graph.layers.filter(({ path, weights }) => path.startsWith('backbone/') && weights.length > 0);
  assert.deepEqual([...inBlocks].sort(), weighted.map(({ path }) => path).sort());
});

test('unfreezing the last two blocks of MobileNetV2 leaves the earlier blocks frozen', () => {
  const { tensors } = selectTrainable(graph, ['last(2)', 'head/**']);
  const { boundary } = partitionFor(
    graph,
    tensors.map(({ name }) => name),
  );
  assert.equal(tensors.filter(({ name }) => name.startsWith('backbone/')).length, 12);
  assert.deepEqual(boundary, ['backbone/block_15_add']);
});

test('a model packaged as JavaScript files is converted to a layers-model with one weight file', async (context) => {
  const folder = await temporaryFolder(context);
  const [modelTopology, specs] = [{ class_name: 'Model' }, [{ name: 'a' }, { name: 'b' }]];
  const model = { modelTopology, weightsManifest: specs.map((spec) => ({ paths: ['shard'], weights: [spec] })) };
  await writeFiles(folder, {
    'model.min.js': `exports.default = ${JSON.stringify(model)};`,
    'group1-shard1of1.min.js': 'module.exports = "AQID";',
  });
  await writeLayersModel(folder, folder);
  const { topology, weightSpecs, weightBytes } = await readLayersModelFile('.', folder);
  assert.deepEqual([topology, weightSpecs, [...weightBytes]], [modelTopology, specs, [1, 2, 3]]);
});
