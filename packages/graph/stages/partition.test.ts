import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readLayersModel } from '@thaw/models/keras/layers-model.ts';
import { fc } from '../../../test/support/fast-check.ts';
import {
  convolution,
  functional,
  type KerasLayer,
  kerasInput,
  kerasLayer,
} from '../../../test/support/fixtures/keras-topology.ts';
import { tinyGraph, tinyOutput } from '../../../test/support/fixtures/tiny-graph.ts';
import { adapterKernels, withAdapters } from '../adapters/adapters.ts';
import { type Graph, graphVersion } from '../graph.ts';
import { replaceHead } from '../head.ts';
import { addLayer } from '../infer.ts';
import type { Layer } from '../layers/layer.ts';
import { layerChain } from '../testing/layer-chain.ts';
import { withTimeLine } from '../windows.ts';
import { partitionFor } from './partition.ts';

const graphOf = (...layers: KerasLayer[]): Graph =>
  readLayersModel(functional([kerasInput(), ...layers]), { prefix: 'backbone' }).graph;
const boundaryOf = (graph: Graph, ...trainable: string[]) => {
  const { boundary, boundaryFloats } = partitionFor(graph, trainable);
  return [boundary.map((path) => path.replace('backbone/', '')), boundaryFloats];
};

test('when only the head trains, features are cached after global pooling', () => {
  assert.deepEqual(boundaryOf(tinyGraph(), 'head/output/kernel'), [['head/global_average_pooling'], 16]);
});

test("the feature cache stores the input of the head's dropout layer, unless the dropout rate is 0", () => {
  const pooling = { kind: 'globalAveragePooling' } as const;
  const withRate = (rate: number): Graph => tinyGraph({ head: [pooling, { kind: 'dropout', rate }, tinyOutput] });
  assert.deepEqual(boundaryOf(withRate(0.5), 'head/output/kernel'), [['head/global_average_pooling'], 16]);
  assert.deepEqual(boundaryOf(withRate(0), 'head/output/kernel'), [['head/dropout'], 16]);
  const early = tinyGraph({ head: [{ kind: 'dropout', rate: 0.5 }, pooling, tinyOutput] });
  assert.deepEqual(boundaryOf(early, 'head/output/kernel'), [['block3_conv'], 576]);
});

test('a dropout layer in the backbone runs during training only if it follows a trainable layer', () => {
  const graph = graphOf(
    convolution('a', ['input']),
    kerasLayer('Dropout', 'first', ['a'], { rate: 0.5 }),
    convolution('b', ['first'], 2),
    kerasLayer('Dropout', 'second', ['b'], { rate: 0.5 }),
    convolution('c', ['second']),
  );
  assert.deepEqual(boundaryOf(graph, 'backbone/c/kernel'), [['second'], 128]);
  assert.deepEqual(partitionFor(graph, ['backbone/b/kernel']).suffix, ['backbone/b', 'backbone/second', 'backbone/c']);
});

test('the feature cache stores the input of a padding layer instead of the larger padded output', () => {
  const padded = graphOf(
    convolution('a', ['input']),
    kerasLayer('ZeroPadding2D', 'pad', ['a'], { padding: 1 }),
    convolution('b', ['pad'], 4, { padding: 'valid' }),
  );
  assert.deepEqual(boundaryOf(padded, 'backbone/b/kernel'), [['a'], 256]);
});

test('cached features can include several tensors from parallel branches', () => {
  const graph = graphOf(
    convolution('a', ['input']),
    convolution('left', ['a'], 2),
    convolution('right', ['a'], 4),
    kerasLayer('Concatenate', 'joined', ['left', 'a', 'right']),
    convolution('b', ['joined']),
  );
  assert.deepEqual(boundaryOf(graph, 'backbone/b/kernel'), [['joined'], 640]);
  assert.deepEqual(boundaryOf(graph, 'backbone/right/kernel'), [['a', 'left'], 384]);
});

test("the feature cache stores the input pixels if the model's first layer is trainable", () => {
  assert.deepEqual(boundaryOf(tinyGraph(), 'backbone/block1_conv/kernel'), [['input_1'], 24 * 24 * 3]);
});

/** A random model of convolutions, sums, joins and activations. */
const networks = fc.array(fc.tuple(fc.nat(3), fc.nat(20), fc.nat(20)), { minLength: 2, maxLength: 12 }).map((steps) => {
  const layers: KerasLayer[] = [convolution('l0', ['input'])];
  for (const [i, [kind, a, b]] of steps.entries()) {
    const name = `l${i + 1}`;
    const [one, two] = [`l${a % (i + 1)}`, `l${b % (i + 1)}`];
    if (kind === 0) layers.push(convolution(name, [one]));
    else if (kind === 1) layers.push(kerasLayer('Add', name, [one, two]));
    else layers.push(kerasLayer('ReLU', name, [one]));
  }
  return graphOf(...layers);
});

test("the feature cache holds exactly the tensors that a model's trained part reads from the frozen part", () => {
  fc.assert(
    fc.property(networks, fc.nat(), (graph, pick) => {
      const names = graph.layers.flatMap(({ weights }) => weights.map(({ name }) => name));
      const trained = names[pick % names.length] as string;
      const { prefix, suffix, boundary, boundaryFloats } = partitionFor(graph, [trained]);
      assert.deepEqual([...prefix, ...suffix].sort(), graph.layers.map(({ path }) => path).sort());
      const byPath = new Map(graph.layers.map((layer) => [layer.path, layer]));
      for (const path of prefix) {
        const { inputs, weights } = byPath.get(path) ?? { inputs: [], weights: [] };
        assert.ok(inputs.every((input) => prefix.includes(input)));
        assert.ok(weights.every(({ name }) => name !== trained));
      }
      const crossing = suffix.flatMap(
        (path) => byPath.get(path)?.inputs.filter((input) => prefix.includes(input)) ?? [],
      );
      assert.deepEqual([...boundary].sort(), [...new Set(crossing)].sort());
      const floats = boundary.map((path) => (byPath.get(path)?.outputShape ?? []).reduce((a, b) => a * b, 1));
      assert.equal(
        boundaryFloats,
        floats.reduce((a, b) => a + b, 0),
      );
    }),
  );
});

/** Returns the sorted boundary of a stage that trains an adapter on the layer `adapted`. */
function boundaryBeside(graph: Graph): string[] {
  const adapter = { layer: 'backbone/adapted', rank: 1, scale: 1 };
  const { boundary } = partitionFor(withAdapters(graph, [adapter]), adapterKernels(adapter));
  return boundary.map((path) => path.replace('backbone/', '')).sort();
}

test('with an adapter, features are cached at an earlier layer if that makes the cache smaller', () => {
  const branched = (filters: number): Graph =>
    graphOf(
      convolution('stem', ['input'], filters),
      convolution('left', ['stem'], 2),
      convolution('right', ['stem'], 2),
      convolution('adapted', ['left'], 2),
      kerasLayer('Add', 'sum', ['adapted', 'right']),
    );
  assert.deepEqual(boundaryBeside(branched(5)), ['stem']);
  assert.deepEqual(boundaryBeside(branched(6)), ['adapted', 'left', 'right']);
});

test('the feature cache stores token IDs instead of the larger embeddings that feed a layer with an adapter', () => {
  const graph = layerChain(
    [4],
    ['tokens', 'Embedding', { input_dim: 9, output_dim: 2 }],
    ['adapted', 'Dense', { units: 2 }],
  );
  assert.deepEqual(boundaryBeside(graph), ['input']);
});

test("the feature cache also stores the model's input if the training targets are derived from that input", () => {
  const graph = layerChain([4], ['a', 'Dense', { units: 3 }], ['b', 'Dense', { units: 2 }]);
  assert.deepEqual(boundaryOf({ ...graph, targets: graph.input }, 'backbone/b/kernel'), [['input', 'a'], 7]);
});

test("a long video's features are cached separately for each time window", () => {
  const trunk = withTimeLine(layerChain([2, 4, 6, 3]), 5);
  const head = [{ kind: 'flatten' }, tinyOutput] as const;
  const graph = replaceHead(trunk, { cut: trunk.output, head, inputShape: [2, 4, 6, 3] });
  assert.deepEqual(boundaryOf(graph, 'head/output/kernel'), [['moments'], 2 * 3]);
});

test('the feature cache stores a padded tensor if both a frozen and a trainable layer read it', () => {
  const graph = graphOf(
    kerasLayer('ZeroPadding2D', 'padded', ['input'], {
      padding: [
        [1, 1],
        [1, 1],
      ],
    }),
    convolution('frozen', ['padded']),
    convolution('trained', ['padded']),
    kerasLayer('Add', 'sum', ['frozen', 'trained']),
  );
  assert.deepEqual(boundaryOf(graph, 'backbone/trained/kernel')[0], ['padded', 'frozen']);
});

const kinds = {
  Conv2D: { filters: 4, kernel_size: [3, 3] },
  DepthwiseConv2D: { kernel_size: [3, 3] },
  SeparableConv2D: { filters: 4, kernel_size: [3, 3] },
} as const;

/** A convolution, a dilated layer, an output. */
function aGraph(kind: keyof typeof kinds): Graph {
  const layers = new Map<string, Layer>();
  const add = (path: string, kind: string, config: Record<string, unknown>, ...inputs: string[]) =>
    addLayer(layers, { path, kind, config, inputs });
  add('backbone/input', 'InputLayer', { batch_input_shape: [null, 9, 9, 3] });
  add('backbone/first', 'Conv2D', { filters: 4, kernel_size: [1, 1] }, 'backbone/input');
  add('backbone/dilated', kind, { ...kinds[kind], dilation_rate: [2, 2], padding: 'same' }, 'backbone/first');
  add('head/pool', 'GlobalAveragePooling2D', {}, 'backbone/dilated');
  add('head/output', 'Dense', { units: 2, activation: 'softmax' }, 'head/pool');
  return { version: graphVersion, layers: [...layers.values()], input: 'backbone/input', output: 'head/output' };
}

for (const kind of ['Conv2D', 'DepthwiseConv2D', 'SeparableConv2D'] as const) {
  const graph = aGraph(kind);
  const [weight] = graph.layers.find(({ path }) => path === 'backbone/dilated')?.weights ?? [];

  test(`a head can be trained on top of a frozen dilated ${kind}`, () => {
    assert.deepEqual(partitionFor(graph, ['head/output/kernel']).boundary, ['head/pool']);
  });

  test(`backpropagation into or through a dilated ${kind} is rejected`, () => {
    for (const [trainable, what] of [
      [weight?.name ?? '', 'its weights'],
      ['backbone/first/kernel', 'layers before it'],
    ] as const) {
      assert.throws(() => partitionFor(graph, [trainable, 'head/output/kernel']), {
        name: 'ThawError(NotSupported)',
        message: new RegExp(`^backbone/dilated \\(${kind}\\): .*dilation_rate \\[2,2\\].* ${what} `),
      });
    }
  });
}

test('training a convolution dilated along only one axis is rejected, and the error names the layer', () => {
  const graph = layerChain([9, 9, 3], ['dilated', 'Conv2D', { ...kinds.Conv2D, dilation_rate: [1, 2] }]);
  assert.throws(() => partitionFor(graph, ['backbone/dilated/kernel']), { data: { layer: 'backbone/dilated' } });
});
