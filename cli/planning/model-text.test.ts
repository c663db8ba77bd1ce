import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LayerSummary, ModelSummary } from '@thaw/plan/model-summary.ts';
import { goldenFile } from '../../test/support/golden.ts';
import { modelText } from './model-text.ts';

const golden = goldenFile(import.meta.url);

const layer = (path: string, parameters: number, more: Partial<LayerSummary> = {}): LayerSummary => ({
  path,
  kind: 'Conv2D',
  outputShape: [14, 14, 8],
  parameters,
  cutPoint: false,
  kept: true,
  ...more,
});

const summary: ModelSummary = {
  source: 'file:model',
  origin: 'tfjs',
  inputShape: [28, 28, 3],
  preprocessing: null,
  preparation: 'as they are',
  parameters: 1_500_000,
  parametersToCut: 1_000_000,
  cut: 'b2',
  blocks: [
    { name: 'one', last: 2, cut: 'b1', outputShape: [14, 14, 8], layers: ['backbone/b1'], parameters: 999_000 },
    { name: 'two', last: 1, cut: 'b2', outputShape: [7], layers: ['backbone/a2', 'backbone/b2'], parameters: 1000 },
  ],
  layers: [
    layer('backbone/b1', 999_000, { cutPoint: true }),
    layer('backbone/b2', 1000),
    ...['t1', 't2', 't3', 't4', 't5'].map((name) => layer(`backbone/${name}`, 100_000, { kept: false })),
  ],
};

const wide = { columns: 80, layers: false };

test('the model summary lists the backbone blocks, then the layers that fine-tuning replaces', () => {
  golden('summary', modelText(summary, wide));
  const whole = { ...summary, layers: summary.layers.filter(({ kept }) => kept) };
  assert.match(modelText(whole, wide), /\n\nno layers follow b2: /);
});

test('thaw model inspect --layers marks the layers at which the backbone can be truncated', () => {
  const lines = modelText(summary, { columns: 80, layers: true }).split('\n');
  assert.ok(lines.includes('|  backbone/b1  Conv2D  14 x 14 x 8     999,000'));
  assert.ok(lines.includes('   backbone/b2  Conv2D  14 x 14 x 8       1,000'));
  assert.ok(!lines.some((line) => line.includes('--layers')));
});

test('the model summary shortens a long block name from the left to fit a narrow terminal', () => {
  const [block, ...others] = summary.blocks as [ModelSummary['blocks'][number]];
  const long = { ...block, name: 'a-very-long-name-of-a-block-1' };
  const lines = modelText({ ...summary, blocks: [long, ...others] }, { columns: 70, layers: false }).split('\n');
  const row = lines.find((line) => line.includes('block-1')) ?? '';
  assert.match(row, /^ +2 {2}…[a-z-]*-block-1 {2}b1 .* 999,000$/);
  assert.equal(row.length, 70);
});

test('model summary fields wrap with a hanging indent, without splitting long words', () => {
  const changes = { source: 'file:a/long/way/to/the/model', preparation: 'scaled to 24 x 24 and divided by 255' };
  assert.deepEqual(
    modelText({ ...summary, ...changes }, { columns: 29, layers: false })
      .split('\n')
      .slice(0, 6),
    [
      'model       file:a/long/way/to/the/model',
      'origin      tfjs',
      'input       28 x 28 x 3',
      'samples     scaled to 24 x 24',
      '            and divided by',
      '            255',
    ],
  );
});

test('the model summary lists every layer of a short pretrained head without abbreviating', () => {
  assert.match(modelText({ ...summary, layers: summary.layers.slice(0, -1) }, wide), /\n {2}t1, t2, t3, t4\n/);
});

test('the layer list leaves the parameter count blank for a layer without parameters', () => {
  const text = modelText({ ...summary, layers: [layer('pool', 0)] }, { columns: 80, layers: true });
  assert.match(text, /^ +pool +Conv2D +14 x 14 x 8$/m);
});
