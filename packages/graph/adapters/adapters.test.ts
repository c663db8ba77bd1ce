import assert from 'node:assert/strict';
import { test } from 'node:test';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { tinyGraph } from '../../../test/support/fixtures/tiny-graph.ts';
import { partitionFor } from '../stages/partition.ts';
import { selectTrainable } from '../stages/select.ts';
import { layerChain } from '../testing/layer-chain.ts';
import { adaptersFor } from './adapted-layers.ts';
import { initialAdapterWeights, withAdapters, withoutAdapters } from './adapters.ts';

const plain = tinyGraph();
const rules = { rank: 2, alpha: 4, layers: ['backbone/**'] };
const adapted = withAdapters(plain, adaptersFor(plain, rules));

test('adding and then removing adapters restores the original model graph', () => {
  assert.deepEqual(
    adapted.adapters?.map(({ layer, rank, scale }) => [layer, rank, scale]),
    ['block1_conv', 'block2_conv', 'block3_conv'].map((name) => [`backbone/${name}`, 2, 2]),
  );
  assert.ok(adapted.layers.length > plain.layers.length);
  assert.deepEqual(withoutAdapters(adapted), plain);
  assert.equal(withoutAdapters(plain), plain);
});

test("an adapter's initial contribution is zero", () => {
  const weights = initialAdapterWeights(adapted, 7);
  assert.equal(weights.size, 6);
  for (const [name, { data }] of weights) {
    assert.equal(
      data.every((value) => value === 0),
      name.endsWith('_up/kernel'),
      name,
    );
  }
  const { data, shape } = weights.get('backbone/block2_conv_adapter_down/kernel') ?? { data: [], shape: [] };
  const inputs = shape.slice(0, -1).reduce((product, size) => product * size, 1);
  assert.ok(Math.max(...data.map(Math.abs)) <= 1 / Math.sqrt(inputs));
});

test('adapter targets are selected by glob, with or without "backbone/", or by block', () => {
  const layersOf = (...layers: string[]) => adaptersFor(plain, { ...rules, layers }).map(({ layer }) => layer);
  assert.deepEqual(layersOf('block1_*'), ['backbone/block1_conv']);
  assert.deepEqual(layersOf('last(2)'), ['backbone/block2_conv', 'backbone/block3_conv']);
  assert.deepEqual(layersOf('block(block3)', 'backbone/block?_conv').length, 3);
});

test('adapter settings are rejected if a pattern matches no eligible layer or the rank is too high', () => {
  for (const [changes, message, data] of [
    [{ layers: ['block9_conv'] }, /^"block9_conv" matches no Dense.*include backbone\/block/, 'block9_conv'],
    [{ layers: ['last(1)', '*_bn'] }, /^"\*_bn" matches no Dense/, '*_bn'],
    [{ layers: ['head/**'] }, /^"head\/\*\*" matches no Dense/, 'head/**'],
    [{ layers: ['last(7)'] }, /^layers: found "last\(7\)"; expected last\(1\) to last\(3\)/, 'last(7)'],
    [{ rank: 500 }, /^found 500; expected at most 16, .* backbone\/block2_conv$/, undefined],
  ] as const) {
    assert.throws(() => adaptersFor(plain, { ...rules, ...changes }), {
      code: 'JobInvalid',
      message,
      data: data === undefined ? { field: 'rank' } : { pattern: data },
    });
  }
});

test("a stage may not train both a layer and that layer's adapter", () => {
  const trained = selectTrainable(adapted, ['adapters', 'backbone/*_bn']).layers;
  assert.equal(trained.length, 8);
  assert.deepEqual(selectTrainable(adapted, ['backbone/block3_conv']).layers, ['backbone/block3_conv']);
  assert.throws(() => selectTrainable(adapted, ['head/**', 'last(1)']), {
    message: /^trainable: found "last\(1\)", .*backbone\/block3_conv .*its adapter; expected "adapters"/,
  });
  assert.throws(() => selectTrainable(plain, ['adapters']), { message: /set model\.adapters/ });
});

test('training a layer through an adapter needs the same cached features as training it directly', () => {
  const last = withAdapters(plain, adaptersFor(plain, { ...rules, layers: ['last(1)'] }));
  const [down, up] = ['down', 'up'].map((part) => `backbone/block3_conv_adapter_${part}/kernel`) as [string, string];
  const { boundary, suffix } = partitionFor(last, [down, up]);
  assert.deepEqual(boundary, partitionFor(plain, ['backbone/block3_conv/kernel']).boundary);
  assert.ok(suffix.includes('backbone/block3_conv'));
  const everything = partitionFor(adapted, ['backbone/block1_conv_adapter_down/kernel']);
  assert.deepEqual(everything.boundary, [adapted.input]);
});

test("an adapter's output is added before the layer's activation function", () => {
  const graph = layerChain([4], ['dense', 'Dense', { units: 3, activation: 'relu' }]);
  const both = withAdapters(graph, adaptersFor(graph, rules));
  const [dense, last] = [both.layers[1], both.layers.at(-1)];
  assert.deepEqual([dense?.config.activation, last?.config.activation, last?.path], ['linear', 'relu', both.output]);
  assert.deepEqual(withoutAdapters(both), graph);
  assert.throws(() => adaptersFor(layerChain([4]), rules), /has none.* adapters$/);
});

test('an adapter consists of a down-projection, a scaling layer and an up-projection', () => {
  for (const [input, kind, config, down, up] of [
    [[4], 'Dense', { units: 5 }, [4, 2], [2, 5]],
    [[6, 6, 4], 'Conv2D', { filters: 5, kernel_size: [3, 1] }, [3, 1, 4, 2], [1, 1, 2, 5]],
  ] as const) {
    const graph = layerChain(input, ['a', kind, config], ['next', 'ReLU']);
    const both = withAdapters(graph, [{ layer: 'backbone/a', rank: 2, scale: 8 }]);
    assert.deepEqual(
      both.layers.slice(2).map(({ path, inputs }) => `${path}(${inputs})`.replaceAll('backbone/', '')),
      [
        'a_adapter_down(input)',
        'a_adapter_scale(a_adapter_down)',
        'a_adapter_up(a_adapter_scale)',
        'a_adapted(a,a_adapter_up)',
        'next(a_adapted)',
      ],
    );
    assert.deepEqual(both.layers[3]?.config, { scale: 8 });
    assert.deepEqual(
      Array.from(initialAdapterWeights(both, 7).values(), ({ shape, data }) => [shape, data.length]),
      [down, up].map((shape) => [shape, elementsOf(shape)]),
    );
  }
});

test('a layer with an adapter applies its dropout to the sum of the layer and adapter outputs', () => {
  const graph = layerChain([4], ['a', 'Dense', { units: 3 }], ['b', 'Dense', { units: 3 }]);
  const layers = graph.layers.map((layer) => (layer.kind === 'Dense' ? { ...layer, dropout: { rate: 0.1 } } : layer));
  const own = { layer: 'backbone/a', rank: 2, scale: 1 };
  const both = withAdapters({ ...graph, layers }, [own, { ...own, layer: 'backbone/cut_away' }]);
  const dropping = both.layers.filter(({ dropout }) => dropout).map(({ path }) => path);
  assert.deepEqual([dropping, both.adapters], [['backbone/a_adapted', 'backbone/b'], [own]]);
});

test("a stage may not train a layer together with even a part of that layer's adapter", () => {
  assert.throws(() => selectTrainable(adapted, ['backbone/block3_conv', '**_adapter_up']), /with its adapter/);
});
