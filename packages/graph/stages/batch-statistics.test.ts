import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { tinyGraph } from '../../../test/support/fixtures/tiny-graph.ts';
import { addLayer } from '../infer.ts';
import { layerChain } from '../testing/layer-chain.ts';
import { stageStatistics, statisticsLayout, statisticsNames } from './batch-statistics.ts';

const graph = tinyGraph();
const statisticsOf = (batchNorm: ResolvedStage['batchNorm'], ...select: string[]) =>
  stageStatistics(graph, { select, batchNorm });
const paths = (layout: ReturnType<typeof statisticsOf>['moved']): string[] => layout.entries.map(({ path }) => path);

for (const [batchNorm, select, moved, adapted] of [
  ['frozen', ['**'], [], []],
  ['train', ['**'], ['backbone/block1_bn', 'backbone/block2_bn'], []],
  ['train', ['head/**', 'last(2)'], ['backbone/block2_bn'], []],
  ['adapt', ['head/**'], [], ['backbone/block1_bn', 'backbone/block2_bn']],
  ['adapt', ['head/**', 'last(2)'], [], ['backbone/block1_bn']],
] as const) {
  test(`with batchNorm: ${batchNorm} and ${select} trainable, ${moved.length} layers update their running statistics and ${adapted.length} are recalibrated`, () => {
    const statistics = statisticsOf(batchNorm, ...select);
    assert.deepEqual(paths(statistics.moved), moved);
    assert.deepEqual(paths(statistics.adapted), adapted);
  });
}

test('batch norm statistics are stored layer by layer, with means before variances', () => {
  const { moved } = statisticsOf('train', '**');
  assert.deepEqual(
    moved.entries.map(({ offset, channels, valuesPerSample }) => [offset, channels, valuesPerSample]),
    [
      [0, 8, 12 * 12],
      [16, 16, 6 * 6],
    ],
  );
  assert.equal(moved.length, 48);
  assert.deepEqual(statisticsNames(moved).slice(0, 2), [
    'backbone/block1_bn/moving_mean',
    'backbone/block1_bn/moving_variance',
  ]);
});

test('a batch norm layer without gamma and beta still updates its running statistics during training', () => {
  const layers = new Map(graph.layers.map((layer) => [layer.path, layer]));
  const plain = { center: false, scale: false };
  const config = { axis: -1, epsilon: 1e-3, ...plain };
  addLayer(layers, { path: 'head/bn', kind: 'BatchNormalization', config, inputs: ['head/output'] });
  const more = { ...graph, layers: [...layers.values()] };
  const { moved } = stageStatistics(more, { select: ['head/**'], batchNorm: 'train' });
  assert.deepEqual(paths(moved), ['head/bn']);
});

for (const [batchNorm, select, message] of [
  ['train', 'head/**', /^batchNorm: found train, .*no unfrozen layer.*; expected frozen$/],
  ['adapt', '**', /^batchNorm: found adapt, .*no frozen layer/],
] as const) {
  test(`the setting batchNorm: ${batchNorm} is rejected if it would affect no batch norm layer`, () => {
    assert.throws(() => statisticsOf(batchNorm, select), { code: 'JobInvalid', message });
  });
}

test("batch norm statistics are ordered by layer path, and record each layer's momentum and epsilon", () => {
  const own = { momentum: 0.9, epsilon: 1e-5 };
  const { layers } = layerChain([2, 5, 3], ['b', 'BatchNormalization', own], ['a', 'BatchNormalization']);
  assert.deepEqual(
    statisticsLayout(layers.slice(1)).entries.map(({ path, offset, momentum, epsilon }) => [
      path,
      offset,
      momentum,
      epsilon,
    ]),
    [
      ['backbone/a', 0, 0.99, 1e-3],
      ['backbone/b', 6, 0.9, 1e-5],
    ],
  );
});
