import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Graph } from '@thaw/graph/graph.ts';
import { layerChain } from '@thaw/graph/testing/layer-chain.ts';
import { layerBuilder } from '@thaw/models/builtin/layer-builder.ts';
import { rescaledTwice, rescalesItself } from './rescales-itself.ts';
import { pixelPresets } from './settings.ts';

/** A layer after padding, which changes no value. */
function aNetwork(kind: string, config: Readonly<Record<string, unknown>>): Graph {
  const net = layerBuilder({ height: 8, width: 8 });
  const padded = net.add('ZeroPadding2D', net.input, { padding: 1 });
  return net.graph(net.add(kind, padded, { ...config, name: 'first' }));
}

const dividing = aNetwork('Rescaling', { scale: 1 / 255, offset: 0 });
const multiplying = aNetwork('Rescaling', { scale: 255, offset: 0 });
const none = aNetwork('Activation', { activation: 'relu' });
const bytes = { ...pixelPresets.unit, scale: 1 };

for (const [what, graph, input, isWarned] of [
  ['divides inputs in [0, 1] by 255', dividing, pixelPresets.unit, true],
  ['divides inputs in [-1, 1] by 255', dividing, pixelPresets.tf, true],
  ['divides inputs in [0, 255] by 255', dividing, bytes, false],
  ['multiplies inputs in [0, 1] by 255', multiplying, pixelPresets.unit, false],
  ['halves inputs in [0, 1]', aNetwork('Rescaling', { scale: 0.5 }), pixelPresets.unit, false],
  ['divides inputs in [0, 1] by 32', aNetwork('Rescaling', { scale: 1 / 32 }), pixelPresets.unit, true],
  [
    'divides only one channel of inputs in [0, 1] by 255',
    aNetwork('Rescaling', { scale: [1 / 255, 1, 1] }),
    pixelPresets.unit,
    false,
  ],
  ['divides inputs in [0, 32] by 255', dividing, { scale: 32, std: [255, 255, 255] }, false],
  ['divides by 255 when one input channel has a small range', dividing, { scale: 1, std: [1, 8, 1] }, true],
  ['has no rescaling layer', none, pixelPresets.unit, false],
] as const) {
  test(`${isWarned ? 'a' : 'no'} double-rescaling warning is given for a model that ${what}`, () => {
    assert.equal(rescalesItself(graph), graph !== none);
    const warning = rescaledTwice(graph, input);
    assert.equal(warning !== null, isWarned, `${warning}`);
    if (warning) assert.match(warning, /layer first: .*expected \{range: \[0, 255\]\}/);
  });
}

test('a Rescaling layer counts as input preprocessing after Dropout, but not after a Dense layer', () => {
  const behind = (kind: string, config: Readonly<Record<string, unknown>>) =>
    rescalesItself(layerChain([8, 8, 3], ['first', kind, config], ['second', 'Rescaling', { scale: 1 / 255 }]));
  assert.deepEqual([behind('Dropout', { rate: 0.1 }), behind('Dense', { units: 3 })], [true, false]);
});
