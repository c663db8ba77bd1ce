import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { statisticsLayout } from '@thaw/graph/stages/batch-statistics.ts';
import { layerChain } from '@thaw/graph/testing/layer-chain.ts';
import type { ToInput } from '@thaw/tasks/modalities/modality.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import { randomWeights } from '@thaw/training/testing/small-model.ts';
import { createEngine } from './create-engine.ts';
import type { Engine } from './engine.ts';

const epsilon = 0.25;
const normalization = { axis: -1, epsilon, center: true, scale: true };
const graph = layerChain(
  [2],
  ['first', 'BatchNormalization', normalization],
  ['frozen', 'BatchNormalization', normalization],
  ['after', 'BatchNormalization', normalization],
  ['output', 'Dense', { units: 2, activation: 'softmax' }],
);
const weights = randomWeights(graph);
const statistics = statisticsLayout(graph.layers.filter(({ path }) => /first|after/.test(path)));
const toInput: ToInput = (ops, rows) => ops.tensor(Float32Array.from(rows), [4, 2]);

/** Four samples of two channels, of which the third does not count. */
const rows = Uint8Array.of(1, 10, 3, 30, 200, 200, 5, 20);
const first = [
  { mean: 3, variance: 8 / 3 },
  { mean: 20, variance: 200 / 3 },
];
/** The first layer normalizes with batch statistics, and the frozen one with its running statistics. */
const after = first.map(({ variance }, channel) => {
  const at = (name: string): number => weights.get(`backbone/${name}`)?.data[channel] as number;
  const factor = at('frozen/gamma') / Math.sqrt(at('frozen/moving_variance') + epsilon);
  return {
    mean: (at('first/beta') - at('frozen/moving_mean')) * factor + at('frozen/beta'),
    variance: ((at('first/gamma') * factor) ** 2 * variance) / (variance + epsilon),
  };
});
const expected = [after, first].flatMap((layer) => [
  ...layer.map(({ mean }) => mean),
  ...layer.map(({ variance }) => variance),
]);

let engine: Engine;
before(async () => {
  engine = await createEngine({ kind: 'cpu', threads: 1, gpus: 0 });
});

test('batch norm statistics exclude the unreadable samples of a batch', () => {
  const model = engine.loadModel(graph, weights, toInput);
  const program = model.momentsProgram({ statistics, blockSize: 4 });
  assertNear(program.moments(rows, [true, true, false, true]), expected);
  assert.throws(() => program.moments(rows, [false]), /at least one sample/);
  program.dispose();
  model.dispose();
});

test('batch norm statistics count every sample with a non-zero loss weight equally', () => {
  const model = engine.loadModel(graph, weights, toInput);
  const program = model.stageProgram({
    trainable: ['backbone/output/bias'],
    statistics,
    seed: 1,
    blockSize: 4,
    microBatch: 4,
    task: 'imageClassification',
    loss: plainCrossEntropy,
  });
  const batch = { features: program.features(rows), labels: [0, 1, 0, 1], sampleIds: [...'abcd'], epoch: 0 };
  assertNear(program.gradients({ ...batch, weights: Float32Array.of(0.5, 2, 0, 1) }).moments, expected);
  program.dispose();
  model.dispose();
});
