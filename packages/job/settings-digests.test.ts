import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import type { Augmentation } from '@thaw/tasks/modalities/images/augmentation/augmentation.ts';
import type { ResolvedJob } from './resolved-job.ts';
import { epochSettingsDigest, jobSettingsDigest, stageSettingsDigest } from './settings-digests.ts';

const augment: readonly Augmentation[] = [
  { kind: 'flip', axis: 'horizontal' },
  { kind: 'crop', area: [0.8, 1], aspect: [0.75, 1.3] },
];

/** Every optional field is there, so that each is flipped. */
const job: ResolvedJob = {
  apiVersion: 'thaw.dev/v1alpha1',
  name: 'digits',
  task: 'imageClassification',
  model: {
    source: 'file:model',
    weights: 'file:weights',
    preprocessing: {
      height: 96,
      width: 96,
      resize: 'squash',
      channelOrder: 'rgb',
      scale: 1 / 255,
      mean: [0.1, 0.2, 0.3],
      std: [1, 2, 3],
    },
    cut: 'block5_pool',
    head: [
      { kind: 'globalAveragePooling' },
      { kind: 'dense', units: 16, activation: 'relu', useBias: true },
      { kind: 'batchNormalization', momentum: 0.9, epsilon: 1e-3 },
      { kind: 'dropout', rate: 0.2 },
    ],
  },
  data: {
    source: 'file:data',
    format: 'csv',
    split: { kind: 'hash', train: 0.8, validation: 0.1, test: 0.1, group: 'patient' },
    shards: 8,
    augment,
    views: 2,
    maxBadSamples: 0.01,
  },
  train: {
    seed: 7,
    microBatch: 16,
    loss: { kind: 'focal', gamma: 2, alpha: 0.25, labelSmoothing: 0.1 },
    classWeights: [1, 2],
    mixup: { alpha: 0.2, at: 'pixels' },
    cutmix: { alpha: 1, at: 'boundary' },
    gradientClip: { norm: 1 },
    l2: 0.1,
    onNonFinite: 'fail',
  },
  stages: [],
  trainers: {
    replicas: 2,
    min: 1,
    max: 8,
    threads: 1,
    engine: 'tensorflow',
    gpus: 0,
    cache: { memoryBytes: 1, diskBytes: 2, shared: 'file:features' },
  },
  output: { uri: 'file:out', formats: ['tfjs', 'safetensors'], weights: 'best', metric: 'accuracy', calibrate: 'none' },
  snapshot: { everySeconds: 60 },
  bucket: { retrySeconds: 60 },
};

const stage: ResolvedStage = {
  name: 'head',
  select: ['head/**', 'last(1)'],
  length: { kind: 'epochs', epochs: 3 },
  advanceOn: { metric: 'accuracy', mode: 'max', patience: 2, minDelta: 0.01 },
  optimizer: { kind: 'adamw', beta1: 0.9, beta2: 0.999, epsilon: 1e-7, weightDecay: 0.01 },
  learningRate: 0.1,
  warmupSteps: 4,
  curve: 'cosine',
  layerDecay: 0.9,
  batchNorm: 'frozen',
  optimizerState: 'keep',
  onEnter: 'continue',
  l2sp: 0.1,
  microBatch: 16,
  emaDecay: 0.9,
};

/** Fields that do not affect a stage's weights, including their nested fields. */
const outside = {
  job: [
    'name',
    'model.source',
    'model.weights',
    'data.source',
    'data.format',
    'data.maxBadSamples',
    'train.microBatch',
    'trainers.replicas',
    'trainers.min',
    'trainers.max',
    'trainers.gpus',
    'trainers.cache',
    'output',
    'snapshot',
    'bucket',
  ],
  stage: ['name'],
};

const cases = [
  {
    what: 'job',
    value: job,
    factsOf: (changed: unknown) => jobSettingsDigest(changed as ResolvedJob, ''),
    left: outside.job,
  },
  {
    what: 'stage',
    value: stage,
    factsOf: (changed: unknown) => stageSettingsDigest(changed as ResolvedStage, 'accuracy'),
    left: outside.stage,
  },
] as const;

for (const { what, value, factsOf, left } of cases) {
  describe(`the hashed settings of a ${what}`, () => {
    const before = factsOf(value);
    const fields = leavesOf(value);
    for (const path of fields) {
      const isOutside = left.some((field) => path === field || path.startsWith(`${field}.`));
      it(`${isOutside ? 'exclude' : 'include'} the field ${path}`, () => {
        const after = factsOf(flipped(value, path.split('.')));
        assert.equal(after === before, isOutside);
      });
    }

    it('exclude only fields that exist', () => {
      const unknown = left.filter((field) => !fields.some((path) => path === field || path.startsWith(`${field}.`)));
      assert.deepEqual(unknown, []);
    });
  });
}

it("a job's settings hash ignores the paths of explicit train, validation and test sets", () => {
  const explicit = (train: string): ResolvedJob => ({
    ...job,
    data: { ...job.data, split: { kind: 'explicit', train, validation: 'file:v', test: 'file:t' } },
  });
  assert.equal(jobSettingsDigest(explicit('file:a'), ''), jobSettingsDigest(explicit('file:b'), ''));
  assert.notEqual(jobSettingsDigest(explicit('file:a'), ''), jobSettingsDigest(job, ''));
});

it("a training stage's cache key changes with the metric used to select the best epoch", () => {
  assert.notEqual(stageSettingsDigest(stage, 'accuracy'), stageSettingsDigest(stage, 'loss'));
});

describe('the cache keys for reusing already trained epochs', () => {
  /** Nothing in this stage depends on how many epochs it has. */
  const steady: ResolvedStage = { ...stage, curve: 'constant', emaDecay: null };
  const before = epochSettingsDigest(steady, 'accuracy');

  for (const [what, change, expected] of [
    ['are the same in a longer stage', { length: { kind: 'epochs', epochs: 9 } }, 'same'],
    ['do not depend on early stopping', { advanceOn: null }, 'same'],
    ['do not depend on onWorse: rollback', { onWorse: 'rollback' }, 'same'],
    ['do not depend on the stage name', { name: 'top' }, 'same'],
    ['differ with another learning rate', { learningRate: 0.2 }, 'others'],
    ['do not exist with a cosine schedule, which depends on the stage length', { curve: 'cosine' }, 'none'],
    ['do not exist with EMA, which depends on the stage length', { emaDecay: 0.9 }, 'none'],
    ['do not exist if the stage is measured in steps', { length: { kind: 'steps', steps: 9 } }, 'none'],
  ] as const satisfies readonly [string, Partial<ResolvedStage>, string][]) {
    it(what, () => {
      const after = epochSettingsDigest({ ...steady, ...change }, 'accuracy');
      assert.equal(after === null ? 'none' : after === before ? 'same' : 'others', expected);
    });
  }

  it('change with the metric used to select the best epoch', () => {
    assert.notEqual(epochSettingsDigest(steady, 'loss'), before);
  });
});

/** Dotted paths of everything that is no object. */
function leavesOf(value: unknown, prefix = ''): string[] {
  if (value === null || typeof value !== 'object') return [prefix];
  return Object.entries(value).flatMap(([key, inner]) => leavesOf(inner, prefix === '' ? key : `${prefix}.${key}`));
}

function flipped(value: unknown, [key, ...rest]: readonly string[]): unknown {
  if (key === undefined) return typeof value === 'number' ? value + 1 : `${value} changed`;
  const inner = flipped((value as Record<string, unknown>)[key], rest);
  if (Array.isArray(value)) return value.map((item, i) => (String(i) === key ? inner : item));
  return { ...(value as object), [key]: inner };
}
