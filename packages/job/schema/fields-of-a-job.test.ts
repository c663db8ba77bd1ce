import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aTinyJob, type Fields } from '../../../test/support/fixtures/tiny-job.ts';
import { parseJobFile } from '../parse.ts';

const specOf = (spec: Fields) => parseJobFile(aTinyJob({ spec }), 'job.yaml').job.spec;

/** The value at a dotted path. */
function at(value: unknown, path: string): unknown {
  return path.split('.').reduce<unknown>((inner, key) => (inner as Fields | undefined)?.[key], value);
}

test('optimizers have the defaults of Keras and PyTorch', () => {
  const optimizer = (name: string) =>
    at(specOf({ train: { optimizer: { adam: undefined, [name]: { learningRate: 0.1 } } } }), `train.optimizer.${name}`);
  const adam = { learningRate: 0.1, beta1: 0.9, beta2: 0.999, epsilon: 1e-7 };
  assert.deepEqual(optimizer('sgd'), { learningRate: 0.1 });
  assert.deepEqual(optimizer('momentum'), { learningRate: 0.1, momentum: 0.9, nesterov: false });
  assert.deepEqual(optimizer('adam'), adam);
  assert.deepEqual(optimizer('adamw'), { ...adam, weightDecay: 0.01 });
  assert.deepEqual(optimizer('rmsprop'), { learningRate: 0.1, rho: 0.9, epsilon: 1e-7, momentum: 0 });
});

test('fields omitted from a job file get their documented defaults', () => {
  const spec = specOf({
    train: { seed: undefined, mixup: {}, cutmix: {}, ema: {} },
    trainers: undefined,
    output: undefined,
    model: {
      head: [
        { attentivePooling: {} },
        { dense: { units: 4 } },
        { batchNormalization: {} },
        { convolution: { filters: 8 } },
      ],
    },
  });
  const expected: Readonly<Record<string, unknown>> = {
    'train.seed': 1,
    'train.l2': 0,
    'train.gradientPrecision': 'int32',
    'train.mixup': { alpha: 0.2, at: 'pixels' },
    'train.cutmix': { alpha: 1, at: 'pixels' },
    'train.ema': { decay: 0.99 },
    trainers: { replicas: 1, min: 1, threads: 1, engine: 'auto', gpus: 0 },
    output: { weights: 'best', calibrate: 'none' },
    snapshot: { everySeconds: 60 },
    suspend: false,
    'model.head.0.attentivePooling': { heads: 16 },
    'model.head.1.dense': { units: 4, activation: 'linear', useBias: true },
    'model.head.2.batchNormalization': { momentum: 0.99, epsilon: 0.001 },
    'model.head.3.convolution': { filters: 8, size: 3, activation: 'relu' },
  };
  for (const [path, value] of Object.entries(expected)) assert.deepEqual(at(spec, path), value, path);
});

test('omitted fields of a training stage get defaults, such as no warmup and a constant learning rate', () => {
  const stage = { name: 'a', trainable: ['head/**'], epochs: 1, advanceOn: { metric: 'loss' } };
  const { train } = specOf({ train: { schedule: { stages: [stage] } } });
  assert.deepEqual(train.schedule?.stages?.[0], {
    ...stage,
    advanceOn: { metric: 'loss', patience: 3, minDelta: 0 },
    warmup: 0,
    curve: 'constant',
    layerDecay: 1,
    batchNorm: 'frozen',
    optimizerState: 'keep',
    onEnter: 'continue',
    l2sp: 0,
  });
});

/** A spec with one value at a dotted path. */
const withValue = (path: string, value: unknown): Fields =>
  path.split('.').reduceRight<unknown>((inner, key) => ({ [key]: inner }), value) as Fields;

test('job fields accept values at their limits, and reject values just beyond', () => {
  const cases: readonly (readonly [path: string, taken: readonly unknown[], refused: readonly unknown[]])[] = [
    ['train.seed', [0, 4_294_967_295], [-1, 4_294_967_296, 1.5]],
    ['train.microBatch', [2, 4096], [1, 4097]],
    ['train.l2', [0], [-0.1]],
    ['train.ema', [{ decay: 0 }, { decay: 0.9999 }], [{ decay: 1 }, { decay: -0.1 }]],
    ['train.gradientClip', [{ norm: 0.001 }], [{ norm: 0 }]],
    ['data.maxBadSamples', [0, 1], [-0.01, 1.01]],
    ['data.shards', [4], [0]],
    ['snapshot.everySeconds', [0.1, 86_400], [0.09, 86_401]],
    ['trainers.threads', [1, 256], [0, 257]],
    ['trainers.gpus', [0, 1], [2]],
    ['trainers.cache', [{ memory: '512Mi' }, { disk: '0' }], [{ memory: 'much' }, { disk: '-1' }]],
    ['activeDeadlineSeconds', [1, 2_147_483_647], [0, 2_147_483_648]],
    ['ttlSecondsAfterFinished', [0], [-1]],
    ['model.head', [[{ dropout: { rate: 0 } }], [{ dropout: { rate: 0.99 } }]], [[{ dropout: { rate: 1 } }]]],
    ['workspace', [{ pvc: 'a.b-c' }], [{ pvc: 'A' }, { pvc: '-a' }]],
    ['trainers.resources', [{ limits: { cpu: '500m' } }, { limits: { cpu: 2 } }], [{ limits: { cpu: '2 GB' } }]],
  ];
  for (const [path, taken, refused] of cases) {
    for (const value of taken) assert.doesNotThrow(() => specOf(withValue(path, value)), `${path} ${value}`);
    for (const value of refused) {
      const said = `${path}: ${JSON.stringify(value)}`;
      assert.throws(() => specOf(withValue(path, value)), { code: 'JobInvalid' }, said);
    }
  }
});
