import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { tinyGraph } from '../../../test/support/fixtures/tiny-graph.ts';
import type { Graph } from '../graph.ts';
import type { Layer } from '../layers/layer.ts';
import { parametersOf } from '../weights/parameters.ts';
import { blocksOf } from './blocks.ts';
import {
  rankableBlocks,
  rankedBlocksMax,
  rankedCount,
  requireRankable,
  withBlocksBySize,
  withEveryBlock,
  withRanked,
} from './ranked.ts';
import { selectTrainable } from './select.ts';

const graph = tinyGraph();
const names = rankableBlocks(graph).map(({ name }) => name);

test('the blocks that automatic unfreezing chooses from are listed from output to input', () => {
  assert.deepEqual(
    names,
    blocksOf(graph)
      .map(({ name }) => name)
      .reverse(),
  );
  assert.ok(names.length >= 3);
});

test('the pattern ranked(n) expands to the n blocks that rank highest by gradient norm', () => {
  const order = [...names].reverse();
  for (const [select, expected] of [
    [['head/**'], ['head/**']],
    [
      ['head/**', 'ranked(1)'],
      ['head/**', `block(${order[0]})`],
    ],
    [
      ['ranked(2)', 'last(1)'],
      [`block(${order[0]})`, `block(${order[1]})`, 'last(1)'],
    ],
    [
      ['ranked(1)', 'ranked(2)'],
      [`block(${order[0]})`, `block(${order[1]})`],
    ],
  ] as const) {
    assert.deepEqual(withRanked({ select }, order).select, expected);
  }
  assert.deepEqual([rankedCount(['head/**']), rankedCount(['ranked(1)', 'ranked(3)'])], [null, 3]);
});

test('parameter estimates for a block that is yet to be chosen range from the smallest to the largest block', () => {
  const parameters = (select: readonly string[]): number =>
    selectTrainable(graph, select).tensors.reduce((sum, { shape }) => sum + shape.reduce((a, b) => a * b, 1), 0);
  const stage = { select: ['head/**', 'ranked(1)'] };
  const [most, least] = (['largest', 'smallest'] as const).map((which) =>
    parameters(withBlocksBySize(stage, graph, which).select),
  );
  const sizes = names.map((name) => parameters(withRanked(stage, [name]).select));
  assert.deepEqual([most, least], [Math.max(...sizes), Math.min(...sizes)]);
  assert.ok((least ?? 0) < (most ?? 0));
  const every = parameters(withEveryBlock(stage, graph).select);
  const [, ...backbone] = sizes;
  assert.ok(every > (most ?? 0) && every <= parametersOf(graph.layers) && backbone.length > 0);
});

test('unfreezing the top n blocks by gradient norm is rejected if n is 0 or exceeds the block count', () => {
  for (const pattern of ['ranked(0)', `ranked(${names.length + 1})`]) {
    assert.throws(
      () => requireRankable(graph, ['head/**', pattern]),
      (thrown) =>
        thrown instanceof ThawError &&
        thrown.message.startsWith(`trainable: found "${pattern}"; expected ranked(1) to ranked(${names.length})`),
    );
  }
  requireRankable(graph, ['head/**', `ranked(${names.length})`]);
});

test('choosing blocks to unfreeze by gradient norm is rejected for a backbone of more than 256 blocks', () => {
  const [dense] = graph.layers.filter(({ kind }) => kind === 'Dense') as [Layer];
  const deep = (blocks: number): Graph => {
    const layers = Array.from({ length: blocks }, (_, i) => {
      return { ...dense, path: `backbone/dense_${i}`, inputs: [i === 0 ? 'input' : `backbone/dense_${i - 1}`] };
    });
    return { ...graph, layers };
  };
  requireRankable(deep(rankedBlocksMax), ['ranked(3)']);
  requireRankable(deep(rankedBlocksMax + 1), ['last(3)']);
  assert.throws(
    () => requireRankable(deep(rankedBlocksMax + 1), ['ranked(3)']),
    new RegExp(`found "ranked\\(3\\)" and a backbone of ${rankedBlocksMax + 1} blocks; at most ${rankedBlocksMax}`),
  );
});

test('the layer pattern block(NAME) selects the named block, and an unknown name is rejected', () => {
  const [last] = blocksOf(graph).slice(-1);
  const { layers } = selectTrainable(graph, [`block(${last?.name})`]);
  assert.deepEqual(layers, selectTrainable(graph, ['last(1)']).layers);
  assert.throws(
    () => selectTrainable(graph, ['block(none)']),
    /trainable: found "block\(none\)"; expected one of the backbone's \d+ blocks, such as /,
  );
});
