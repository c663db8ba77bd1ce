import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestOf } from '@thaw/common/data/digest.ts';
import { resolvedTinyJob, someLabels } from '../../test/support/fixtures/resolved-tiny-job.ts';
import type { Fields } from '../../test/support/fixtures/tiny-job.ts';
import { jobDigest } from './job-digest.ts';
import { parseJobFile } from './parse.ts';
import { resolveStages } from './resolve.ts';
import { jobSettingsDigest } from './settings-digests.ts';

const digests = { model: digestOf('model'), data: digestOf('data') };

test('the output layer has one softmax unit per class', () => {
  const labels = someLabels([1, 1, 1, 1], ['a', 'b', 'c', 'd']);
  const { head } = resolvedTinyJob({}, { facts: { labels } }).model;
  assert.deepEqual(head.at(-1), { kind: 'dense', units: 4, activation: 'softmax', useBias: true });
});

test('a job that omits its head, split, trainers and output settings gets defaults for them', () => {
  const job = resolvedTinyJob({
    spec: {
      model: { head: undefined },
      data: { split: undefined, shards: undefined },
      trainers: undefined,
      output: undefined,
    },
  });
  assert.deepEqual(
    job.model.head.map(({ kind }) => kind),
    ['globalAveragePooling', 'dense'],
  );
  assert.equal(job.model.cut, 'block3_conv');
  assert.deepEqual(job.data.split, { kind: 'hash', train: 0.8, validation: 0.1, test: 0.1 });
  assert.equal(job.data.shards, 8);
  assert.deepEqual(job.trainers, {
    replicas: 1,
    min: 1,
    max: 4096,
    autoscaleMax: 8,
    threads: 1,
    engine: 'tensorflow',
    gpus: 0,
  });
  assert.deepEqual(job.output, {
    uri: 'file:out/tiny',
    formats: ['tfjs', 'safetensors'],
    weights: 'best',
    metric: 'loss',
    calibrate: 'none',
  });
});

test('the default schedule is 100 epochs for image classification and 3 for language modeling', () => {
  for (const [task, stage] of [
    ['imageClassification', { select: ['head/**'], length: { kind: 'epochs', epochs: 100 } }],
    ['languageModeling', { select: ['last(2)'], length: { kind: 'epochs', epochs: 3 } }],
  ] as const) {
    const { spec } = parseJobFile(`task: ${task}\nmodel: hf:a/b\ndata: c\n`, 'job.yaml').job;
    const [first, ...others] = resolveStages(spec, { blocks: 6 });
    assert.deepEqual([first?.select, first?.length, others], [stage.select, stage.length, []]);
  }
});

test("a stage's learning rate and micro-batch default to the job's", () => {
  const [first, second] = resolvedTinyJob({ spec: { train: { microBatch: 6 } } }).stages;
  assert.deepEqual([first?.learningRate, first?.microBatch], [0.02, 6]);
  assert.equal(second?.learningRate, 0.002);
});

test("a stage's EMA decay overrides the job's, and 0 disables it", () => {
  for (const [own, ofJob, decay] of [
    [undefined, undefined, null],
    [undefined, 0.99, 0.99],
    [0.9, undefined, 0.9],
    [0.9, 0.99, 0.9],
    [0, 0.99, null],
    [undefined, 0, null],
  ] as const) {
    const stages = [{ name: 'head', trainable: ['head/**'], epochs: 3, ...(own !== undefined && { ema: own }) }];
    const train = { schedule: { stages }, ...(ofJob !== undefined && { ema: { decay: ofJob } }) };
    const [stage] = resolvedTinyJob({ spec: { train } }).stages;
    assert.equal(stage?.emaDecay, decay, `${own} in a job with ${ofJob}`);
  }
});

test('early stopping minimizes a monitored loss and maximizes a monitored F1 score', () => {
  const stage = { name: 'head', trainable: ['head/**'], epochs: 3 };
  const watching = (advanceOn: object, output: object = {}) =>
    resolvedTinyJob({
      spec: { train: { schedule: { stages: [{ ...stage, advanceOn }] } }, output: { metric: undefined, ...output } },
    });
  assert.deepEqual(watching({ metric: 'loss' }).stages[0]?.advanceOn, {
    metric: 'loss',
    mode: 'min',
    patience: 3,
    minDelta: 0,
  });
  assert.equal(watching({ metric: 'macroF1' }).stages[0]?.advanceOn?.mode, 'max');
  assert.equal(watching({ metric: 'accuracy' }).output.metric, 'accuracy');
  assert.equal(watching({ metric: 'accuracy' }, { metric: 'loss' }).output.metric, 'loss');
});

test("--trainers overrides the job's trainer count, widening its min and max if needed", () => {
  const changes = { spec: { trainers: { replicas: 3, min: 2, max: 4 } } };
  const trainersWith = (trainers: number) => resolvedTinyJob(changes, { overrides: { trainers } }).trainers;
  for (const [wanted, replicas, min, max] of [
    [1, 1, 1, 4],
    [3, 3, 2, 4],
    [8, 8, 2, 8],
  ] as const) {
    const found = trainersWith(wanted);
    assert.deepEqual([found.replicas, found.min, found.max], [replicas, min, max]);
  }
  const base = jobDigest(resolvedTinyJob(changes), digests);
  for (const trainers of [1, 2, 8])
    assert.equal(jobDigest(resolvedTinyJob(changes, { overrides: { trainers } }), digests), base);
});

test('autoscaling is limited by default to one trainer per shard, unless --trainers asks for more', () => {
  const limitsOf = (max: number | undefined, trainers: number) => {
    const job = resolvedTinyJob({ spec: { trainers: { max } } }, { overrides: { trainers } });
    assert.equal(jobDigest(job, digests), jobDigest(resolvedTinyJob(), digests));
    assert.equal(jobSettingsDigest(job, ''), jobSettingsDigest(resolvedTinyJob(), ''));
    return [job.trainers.max, job.trainers.autoscaleMax];
  };
  assert.deepEqual(limitsOf(undefined, 1), [4096, 8]);
  assert.deepEqual(limitsOf(undefined, 64), [4096, 64]);
  assert.deepEqual(limitsOf(12, 9), [12, undefined]);
});

for (const [hasTensorflow, trainers, expected] of [
  [true, {}, 'tensorflow'],
  [false, {}, 'wasm'],
  [false, { gpus: 1 }, 'tensorflow'],
  [false, { products: 'bfloat16' }, 'tensorflow'],
  [true, { threads: 2 }, 'tensorflow'],
] as const) {
  const where = `${hasTensorflow ? 'with' : 'without'} TensorFlow and ${JSON.stringify(trainers)}`;
  test(`the default engine ${where} is ${expected}`, () => {
    const changes = { spec: { trainers: { ...trainers, engine: undefined } } };
    assert.equal(resolvedTinyJob(changes, { facts: { hasTensorflow } }).trainers.engine, expected);
  });
}

for (const engine of ['tensorflow', 'wasm', 'cpu'] as const) {
  test(`a job that sets its engine to ${engine} keeps it, whether or not TensorFlow is available`, () => {
    for (const hasTensorflow of [true, false]) {
      const job = resolvedTinyJob({ spec: { trainers: { engine } } }, { facts: { hasTensorflow } });
      assert.equal(job.trainers.engine, engine);
    }
  });
}

test('a job with trainers.threads above 1 is rejected if the engine falls back to WebAssembly', () => {
  const changes = { spec: { trainers: { engine: 'auto', threads: 2 } } };
  assert.throws(() => resolvedTinyJob(changes, { facts: { hasTensorflow: false } }), {
    code: 'JobInvalid',
    message: /^job\.yaml:\d+:\d+: spec\.trainers\.threads: found 2, .*auto.*wasm/,
  });
});

test('augmentation makes eight copies of each sample by default', () => {
  const flips = { augment: [{ flip: {} }] };
  const viewsOf = (data: object): number => resolvedTinyJob({ spec: { data } }).data.views;
  assert.deepEqual([viewsOf({}), viewsOf(flips), viewsOf({ ...flips, views: 1 })], [1, 8, 1]);
});

test('the model.dropout option either keeps the pretrained dropout rates or overrides them with one rate', () => {
  const dropout = (choice: object, own?: object) =>
    resolvedTinyJob({ spec: { model: { dropout: choice } } }, { facts: { dropout: own } }).model.dropout;
  const own = { embedded: 0.1, attention: 0, branches: 0.3 };
  assert.deepEqual(dropout({ source: {} }, own), { embedded: 0.1, branches: 0.3 });
  assert.deepEqual(dropout({ rate: 0.2 }, own), { embedded: 0.2, attention: 0.2 });
  assert.equal(dropout({ source: {} }, { attention: 0 }), undefined);
  assert.equal(dropout({ source: {} }), undefined);
  assert.throws(() => dropout({ rate: 0.2 }), {
    code: 'JobInvalid',
    message: /^job\.yaml:\d+:\d+: spec\.model\.dropout\.rate: found 0\.2, .*dropout/,
  });
});

test("multi-crop testing is rejected unless the model's input is resized by cropping", () => {
  const viewsOf = (crops: number, resize: string) =>
    resolvedTinyJob({ spec: { data: { testViews: { crops } }, model: { input: { resize } } } }).data.testViews;
  assert.deepEqual([viewsOf(3, 'crop'), viewsOf(1, 'squash')], [{ clips: 1, crops: 3 }, undefined]);
  assert.throws(() => viewsOf(3, 'squash'), {
    code: 'JobInvalid',
    message: /crops: found 3, .*resize: crop/,
  });
});

test('with adapters, the default micro-batch size and trainable layers depend on the task', () => {
  for (const [task, microBatch, select] of [
    ['textClassification', 16, ['adapters', 'head/**']],
    ['tokenClassification', 4, ['adapters', 'head/**']],
    ['languageModeling', 2, ['adapters']],
  ] as const) {
    const text = `task: ${task}\nmodel: {source: hf:a/b, adapters: {}}\ndata: c\ntrain: {schedule: {stages: [{name: a, steps: 5}]}}`;
    const [stage] = resolveStages(parseJobFile(text, 'job.yaml').job.spec, { blocks: 6 });
    assert.deepEqual(
      [stage?.microBatch, stage?.select.toSorted(), stage?.length],
      [microBatch, select, { kind: 'steps', steps: 5 }],
    );
  }
});

test("the default micro-batch is capped at the model's maximum, and an explicit value is not", () => {
  for (const [task, train, microBatchMax, microBatch] of [
    ['imageClassification', '{}', undefined, 16],
    ['videoClassification', '{}', 2, 2],
    ['videoClassification', '{microBatch: 8}', 2, 8],
    ['actionDetection', '{}', 8, 2],
  ] as const) {
    const { spec } = parseJobFile(`task: ${task}\nmodel: hf:a/b\ndata: c\ntrain: ${train}`, 'job.yaml').job;
    assert.equal(resolveStages(spec, { blocks: 6, microBatchMax })[0]?.microBatch, microBatch);
  }
});

test("all settings of a training stage are preserved when the job's defaults are filled in", () => {
  const same = { name: 'a', curve: 'cosine', layerDecay: 0.8, batchNorm: 'adapt', optimizerState: 'reset' };
  const more = { learningRate: 0.5, l2sp: 0.25, microBatch: 6 };
  const stages = [{ ...same, ...more, trainable: ['head/**'], steps: 9, warmup: 2, ema: 0.9 }];
  const optimizer = { adam: undefined, momentum: { learningRate: 0.1, momentum: 0.7 } };
  assert.deepEqual(resolvedTinyJob({ spec: { train: { optimizer, schedule: { stages } } } }).stages, [
    {
      ...same,
      ...more,
      select: ['head/**'],
      length: { kind: 'steps', steps: 9 },
      advanceOn: null,
      optimizer: { kind: 'momentum', momentum: 0.7, nesterov: false },
      onEnter: 'continue',
      warmupSteps: 2,
      emaDecay: 0.9,
    },
  ]);
});

test('every stage after the first is rolled back if it is worse, unless it asks to be kept', () => {
  const onWorseOf = (schedule: string) => {
    const text = `task: imageClassification\nmodel: hf:a/b\ndata: c\ntrain: {schedule: ${schedule}}`;
    return resolveStages(parseJobFile(text, 'job.yaml').job.spec, { blocks: 2 }).map(({ onWorse }) => onWorse);
  };
  const listed = ['name: a', 'name: b', 'name: c, onWorse: keep'].map(
    (stage) => `{${stage}, epochs: 1, trainable: ['**']}`,
  );
  assert.deepEqual(onWorseOf(`{stages: [${listed}]}`), [undefined, 'rollback', undefined]);
  for (const preset of ['last-blocks', 'lp-ft', 'ulmfit', 'fastai', 'auto']) {
    const [first, ...later] = onWorseOf(`{preset: ${preset}}`);
    assert.deepEqual([first, new Set(later)], [undefined, new Set(['rollback'])]);
  }
});

test('the default optimizer is Adam, with a learning rate of 0.001 unless the model recommends another', () => {
  for (const [usualRate, expected] of [
    [undefined, 1e-3],
    [1e-4, 1e-4],
  ]) {
    const [stage] = resolvedTinyJob({ spec: { train: { optimizer: undefined } } }, { facts: { usualRate } }).stages;
    assert.deepEqual([stage?.optimizer.kind, stage?.learningRate], ['adam', expected]);
  }
});

test("a chat job's default epoch count is ten until its dataset has been counted", () => {
  const { spec } = parseJobFile('task: chat\nmodel: hf:a/b\ndata: c\n', 'job.yaml').job;
  assert.deepEqual(resolveStages(spec, { blocks: 6 })[0]?.length, { kind: 'epochs', epochs: 10 });
});

test('the default head is global average pooling if the job cuts the backbone at an earlier layer', () => {
  const facts = { usualFeatures: { grid: 2, precision: 'float16' }, usualHead: [{ flatten: {} }] } as const;
  const stored = (features: object) => ({ kind: 'storedFeatures', ...features });
  for (const [model, layers] of [
    [{}, [stored(facts.usualFeatures), { kind: 'flatten' }]],
    [{ cut: 'block2_relu' }, [{ kind: 'globalAveragePooling' }]],
    [{ features: { precision: 'float32' }, head: [{ globalMaxPooling: {} }] }, [{ kind: 'globalMaxPooling' }]],
    [{ features: { grid: 3, precision: 'float32' }, head: [] }, [stored({ grid: 3, precision: 'float32' })]],
    [{ features: {}, head: [] }, [stored({ precision: 'float16' })]],
  ] as const) {
    const known = { facts: { ...facts, hasOwnCut: 'cut' in model } };
    const { head } = resolvedTinyJob({ spec: { model: { head: undefined, ...model } } }, known).model;
    assert.deepEqual(head.slice(0, -1), layers, JSON.stringify(model));
  }
});

test('LoRA adapters default to rank 8, with alpha twice the rank', () => {
  const adaptersOf = (adapters: object) => resolvedTinyJob({ spec: { model: { adapters } } }).model.adapters;
  assert.deepEqual(adaptersOf({}), { rank: 8, alpha: 16, layers: ['backbone/**'] });
  assert.deepEqual(adaptersOf({ rank: 3, layers: ['last(1)'] }), { rank: 3, alpha: 6, layers: ['last(1)'] });
});

test('cache sizes in a job, such as "2Mi" and "3Gi", are converted to bytes', () => {
  const cacheOf = (cache: object) => resolvedTinyJob({ spec: { trainers: { cache } } }).trainers.cache;
  assert.deepEqual(cacheOf({ memory: '2Mi', disk: '3Gi' }), { memoryBytes: 2 * 2 ** 20, diskBytes: 3 * 2 ** 30 });
  const others = { shared: 'file:features', alsoFor: [['last(1)']] };
  assert.deepEqual(cacheOf(others), others);
});

test('a recurring job assigns samples to train, validation and test by a hash that is stable as data is added', () => {
  const split = { train: 0.7, validation: 0.2, test: 0.1, group: 'patient' };
  const job = resolvedTinyJob({ spec: { data: { split }, repeat: { schedule: '@daily' } } });
  assert.deepEqual(job.data.split, { kind: 'hash', ...split, isStable: true });
  assert.deepEqual(job.repeat, { serve: 'ifBetter', keep: 7 });
});

test("all settings in the train section are preserved when the job's defaults are filled in", () => {
  const same = {
    seed: 3,
    microBatch: 6,
    gradientClip: { norm: 2 },
    gradientPrecision: 'int16',
    l2: 0.25,
    onNonFinite: 'skipStep',
    mixup: { alpha: 0.3, at: 'boundary' },
    cutmix: { alpha: 0.7, at: 'pixels' },
  };
  const focal = { gamma: 3, alpha: 0.5, labelSmoothing: 0.1 };
  const train = { ...same, loss: { focal }, classWeights: { perClass: { stripes: 3, circle: 1, square: 2 } } };
  const expected = { ...same, loss: { kind: 'focal', ...focal }, classWeights: [1, 2, 3] };
  assert.deepEqual(resolvedTinyJob({ spec: { train } }).train, expected);
});

test("a job can override the model's default export formats and the layer at which its backbone is cut", () => {
  const chosen = (spec: Fields) => {
    const { output, model } = resolvedTinyJob({ spec }, { facts: { formats: ['safetensors'], defaultCut: 'last' } });
    return [output.formats, model.cut];
  };
  assert.deepEqual(chosen({}), [['safetensors'], 'last']);
  assert.deepEqual(chosen({ output: { formats: ['onnx'] }, model: { cut: 'mine' } }), [['onnx'], 'mine']);
});

test("custom head layers are preserved when the job's defaults are filled in", () => {
  const layers = {
    convolution: { filters: 8, size: 5, activation: 'elu' },
    batchNormalization: { momentum: 0.5, epsilon: 0.25 },
    attentivePooling: { heads: 2 },
    dropout: { rate: 0.2 },
    dense: { units: 4, activation: 'tanh', useBias: false },
  };
  const head = [
    ...Object.entries(layers).map(([kind, own]) => ({ [kind]: own })),
    { activation: { function: 'gelu' } },
  ];
  assert.deepEqual(resolvedTinyJob({ spec: { model: { head } } }).model.head.slice(0, -1), [
    ...Object.entries(layers).map(([kind, own]) => ({ kind, ...own })),
    { kind: 'activation', activation: 'gelu' },
  ]);
  const ofTokens = resolvedTinyJob({ spec: { model: { head: undefined } } }, { facts: { features: [5, 8] } });
  assert.equal(ofTokens.model.head.length, 1);
});

test('a chat job defaults to more epochs if its dataset is small', () => {
  const epochsOf = (task: string, rows: number, more = ''): unknown => {
    const text = `task: ${task}\nmodel: {source: 'hf:a/b', adapters: {rank: 8}}\ndata: {source: 'file:a.jsonl', shards: 4}\n${more}`;
    const { spec } = parseJobFile(text, 'a.yaml').job;
    const labels = { names: [], values: new Uint32Array(rows) };
    const [{ length } = { length: null }, ...others] = resolveStages(spec, { blocks: 6, labels });
    assert.equal(others.length, 0);
    return length;
  };
  for (const [rows, epochs] of [[20, 10], [150, 6], [160, 5], [5000, 3]] as const) // biome-ignore format: a table
    assert.deepEqual(epochsOf('chat', rows), { kind: 'epochs', epochs }, `${rows} rows`);
  assert.deepEqual(epochsOf('languageModeling', 20), { kind: 'epochs', epochs: 3 });
  const said = 'train: {schedule: {preset: full, epochs: 2}}';
  assert.deepEqual(epochsOf('chat', 20, said), { kind: 'epochs', epochs: 2 });
});
