import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import path from 'node:path';
import { test } from 'node:test';
import { digestOf } from '@thaw/common/data/digest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ParsedJob } from '@thaw/common/job/parse.ts';
import { layerChain } from '@thaw/common/testing/layer-chain.ts';
import { tinyGraph, tinyWeights } from '../../test/support/fixtures/tiny-graph.ts';
import { listeningPort } from '../../test/support/loopback-proxy.ts';
import {
  locateAdaptersField,
  locateDataField,
  locateHeadField,
  locateModelField,
  locateRetentionField,
  locateStageField,
  withJobLocation,
} from './error-locations.ts';
import { jobWarnings } from './job-warnings.ts';
import { mixesInput, mixWarnings } from './mixing.ts';
import { modelSummary } from './model-summary.ts';
import { sharedCacheLocation } from './prepare-job.ts';
import { withPreviousTask } from './previous-task.ts';
import { estimateForwardSeconds, hasTypicalSpeed, relativeSpeedOf, typicalMacsPerSecond } from './time-estimates.ts';
import { totalTestViews } from './total-test-views.ts';

function aJob(spec: object): ParsedJob {
  const whole = { model: {}, train: {}, trainers: {}, ...spec };
  const where = (field: readonly (string | number)[]) => `job.yaml:1:1: ${field.slice(1).join('.')}`;
  return { fileName: 'job.yaml', job: { spec: whole }, where } as unknown as ParsedJob;
}

const fault = (message: string, data: object = {}) => new ThawError('HeadMismatch', message, { data: data as never });

test("an error found after parsing gets its field's location", async () => {
  const parsed = aJob({});
  const thrown = (error: Error, ...place: [] | [typeof locateModelField]) =>
    withJobLocation(parsed, () => Promise.reject(error), ...place).catch(({ message }: Error) => message);
  assert.equal(await thrown(fault('spec.model.cut: found x')), 'job.yaml:1:1: model.cut: found x');
  assert.equal(await thrown(fault('found x')), 'found x');
  assert.equal(await thrown(fault('found x'), locateModelField), 'job.yaml:1:1: model.source: found x');
  assert.equal(await thrown(fault('found x'), locateDataField), 'job.yaml:1:1: data.source: found x');
  assert.equal(await thrown(fault('found x'), locateRetentionField), 'job.yaml:1:1: retention.source: found x');
  for (const place of [locateModelField, locateDataField, locateRetentionField]) {
    assert.equal(await thrown(fault('spec.train.seed: found x'), place), 'job.yaml:1:1: train.seed: found x');
  }
  assert.equal(await thrown(fault('job.yaml:3:4: found x'), locateModelField), 'job.yaml:3:4: found x');
  assert.equal(
    await thrown(fault('found job.yaml: x'), locateModelField),
    'job.yaml:1:1: model.source: found job.yaml: x',
  );
  assert.equal(await thrown(new Error('found x'), locateModelField), 'found x');
  assert.equal(await withJobLocation(parsed, () => 5), 5);
});

test("a head's layer, a pattern and a stage are named by their numbers in the job", () => {
  const head = [{ dense: {} }, { dropout: {} }, { dense: {} }];
  const place = (message: string) => locateHeadField(fault(message), aJob({ model: { head } }))?.slice(2);
  assert.deepEqual(place('head/dense_1 (Dense): x'), ['head', 2]);
  assert.deepEqual(place('head/dropout (Dropout): x'), ['head', 1]);
  assert.deepEqual([place('head/output (Dense): x'), place('x')], [['head'], ['input']]);
  assert.deepEqual([place('head/dense (Dense): x'), place('x before head/dense (Dense)')], [['head', 0], ['input']]);
  assert.deepEqual(locateHeadField(new ThawError('JobInvalid', 'spec.model.cut: x'), aJob({})), [
    'spec',
    'model',
    'cut',
  ]);
  const adapters = (given: object, data: object) =>
    locateAdaptersField(fault('x', data), aJob({ model: { adapters: given } }))?.slice(3);
  assert.deepEqual(adapters({ layers: ['a', 'b'] }, { pattern: 'b' }), ['layers', 1]);
  assert.deepEqual(
    ['a', 'z'].map((pattern) => adapters({ layers: ['a'] }, { pattern })),
    [['layers', 0], []],
  );
  assert.deepEqual([adapters({ rank: 4 }, { field: 'rank' }), adapters({}, { field: 'rank' })], [['rank'], []]);
  assert.deepEqual(adapters({ source: 'file:a', layers: ['a'] }, { pattern: 'a' }), ['source']);
  const stages = [{}, { trainable: ['x', 'y'] }];
  const stage = (data: object, schedule: object = { stages }) =>
    locateStageField(1)(fault('x', data), aJob({ train: { schedule } }))?.slice(3);
  assert.deepEqual(stage({ pattern: 'y' }), ['stages', 1, 'trainable', 1]);
  assert.deepEqual(stage({ pattern: 'z' }), ['stages', 1, 'trainable']);
  assert.deepEqual([stage({ field: 'batchNorm' }), stage({}, {})], [['stages', 1, 'batchNorm'], ['preset']]);
});

test('a model summary lists the values that a job can refer to', () => {
  const graph = tinyGraph();
  const model = { graph, preprocessing: undefined, modelName: 'tiny', defaultCut: 'block3_conv', origin: 'here' };
  const summary = modelSummary('file:a', model as never);
  assert.deepEqual(
    [summary.inputShape, summary.input, summary.cut],
    [[24, 24, 3], { height: 24, width: 24 }, 'block3_conv'],
  );
  assert.deepEqual(
    summary.blocks.map(({ last }) => last),
    summary.blocks.map((_, i, { length }) => length - i),
  );
  assert.deepEqual(summary.blocks.at(-1)?.cut, 'block3_conv');
  const kept = summary.layers.filter((layer) => layer.kept);
  assert.equal(
    summary.parametersToCut,
    kept.reduce((sum, { parameters }) => sum + parameters, 0),
  );
  // The head has three outputs of sixteen features, and biases.
  assert.equal(summary.parameters - summary.parametersToCut, 3 * 16 + 3);
  assert.match(summary.preparation, /no preprocessing/);
  const earlier = modelSummary('file:a', model as never, summary.blocks[0]?.cut);
  assert.equal(earlier.blocks.length, 1);
  assert.ok(earlier.parametersToCut < summary.parametersToCut);
  // A kernel of 3 x 3 x 3 x 8, and four vectors of the normalisation.
  const layers = ['backbone/block1_conv', 'backbone/block1_bn'];
  const block = { name: 'block1', last: 3, cut: 'block1_relu', outputShape: [12, 12, 8], layers, parameters: 216 + 32 };
  assert.deepEqual(summary.blocks[0], block);
  const layer = {
    path: layers[0],
    kind: 'Conv2D',
    outputShape: [12, 12, 8],
    parameters: 216,
    cutPoint: true,
    kept: true,
  };
  assert.deepEqual(summary.layers[1], layer);
  assert.deepEqual(
    [summary.preprocessing, summary.preparation.endsWith(`. ${summary.likelyPreprocessing}`)],
    [null, true],
  );
});

test('estimated times are MACs divided by the speed of all threads', () => {
  const graph = tinyGraph();
  const job = { trainers: { threads: 2, gpus: 0, engine: 'tensorflow' } } as never;
  // At most 24 x 24 positions, 3 x 3 x 16 inputs and 16 filters.
  const layer = graph.layers.find(({ path: name }) => name.endsWith('block3_conv'));
  const [height = 0, width = 0] = layer?.outputShape ?? [];
  const seconds = estimateForwardSeconds({ job, graph, weights: tinyWeights(graph) }, [layer?.path ?? '']);
  assert.ok(Math.abs(seconds * typicalMacsPerSecond(job) - height * width * 9 * 16 * 16) < 1e-3);
  const usual = [
    { gpus: 0, engine: 'tensorflow' },
    { gpus: 1, engine: 'tensorflow' },
    { gpus: 0, engine: 'wasm' },
  ];
  assert.deepEqual(
    usual.map((trainers) => hasTypicalSpeed({ trainers } as never)),
    [true, false, false],
  );
  assert.equal(relativeSpeedOf({ stages: [] } as never, { stages: [] }), undefined);
});

const resolved = (given: object = {}) => ({
  trainers: { engine: 'tensorflow' },
  data: { shards: 8, augment: [] },
  stages: [
    { name: 'a', microBatch: 2 },
    { name: 'b', microBatch: 3 },
  ],
  train: {},
  ...given,
});

test('a batch that covers the training set causes a warning that names the stages', () => {
  const warnings = (trainSamples: number, given: object = {}) =>
    jobWarnings(aJob({}), resolved(given) as never, { graph: tinyGraph(), trainSamples });
  assert.deepEqual(warnings(25), []);
  assert.match(warnings(24).join(), /is 24,.* 24 samples.* of "b" is/);
  assert.match(warnings(15).join(), /is 24, .* epoch of "a", "b" is/);
  assert.match(warnings(9, { stages: [{ name: 'a', microBatch: 2 }] }).join(), /lower data\.shards$/);
});

test('mixing pixels costs the cache, mixing features does not', () => {
  const train = (mixup: string | null, cutmix: string | null) =>
    resolved({ train: { mixup: mixup && { at: mixup }, cutmix: cutmix && { at: cutmix } } }) as never;
  const cases = [
    train(null, null),
    train('boundary', 'boundary'),
    train('pixels', 'boundary'),
    train('pixels', 'pixels'),
  ];
  assert.deepEqual(cases.map(mixesInput), [false, false, true, true]);
  assert.deepEqual(
    cases.map((job) => mixWarnings(job)[0]?.split(' at ')[0]),
    [undefined, undefined, 'mixup', 'mixup and cutmix'],
  );
  assert.match(mixWarnings(train('boundary', 'pixels')).join(), /^cutmix at pixels/);
});

test('the shared cache folder is relative to the job file', async () => {
  const place = (shared?: string) =>
    sharedCacheLocation({ trainers: { cache: { shared } } } as never, { baseDir: '/jobs' });
  assert.deepEqual(
    [await place(), await place('file:team'), await place('file:/mnt')],
    [{}, { sharedFolder: path.resolve('/jobs/team') }, { sharedFolder: path.resolve('/mnt') }],
  );
});

test('a shared cache bucket is checked with one flat listing', async (context) => {
  const asked: string[] = [];
  const server = createServer(({ url = '' }, response) => {
    asked.push(url);
    response.end(url.startsWith('/videos') ? '<ListBucketResult></ListBucketResult>' : 'a web page');
  });
  const endpoint = `http://127.0.0.1:${await listeningPort(context, server)}`;
  const s3 = { endpoint, region: 'any', accessKeyId: 'made', secretAccessKey: 'up' };
  const place = (shared: string) =>
    sharedCacheLocation({ trainers: { cache: { shared } } } as never, { baseDir: '/jobs', s3 });
  const { sharedFolder, sharedBucket } = await place('s3://videos/team/');
  assert.deepEqual([sharedFolder, sharedBucket?.prefix], ['s3://videos/team', 'team/']);
  assert.match(asked.join(), /^[^,]*prefix=team%2F&delimiter=%2F$/);
  await assert.rejects(place('s3://other'), { code: 'SourceNotFound' });
});

test('a keypoint job warns if it flips images without swapping keypoints', () => {
  const skeleton = { names: ['a', 'b'], mirrored: [0, 1], sigmas: [1, 1], links: [] };
  const plain = tinyGraph();
  const graph = {
    ...plain,
    layers: plain.layers.map((layer) => ({ ...layer, config: { ...layer.config, skeleton } })),
  };
  const warnings = (...kinds: string[]) => {
    const job = resolved({ data: { shards: 1, augment: kinds.map((kind) => ({ kind })) } });
    return jobWarnings(aJob({}), job as never, { graph, trainSamples: 25 }).length;
  };
  assert.deepEqual([warnings(), warnings('crop'), warnings('crop', 'flip')], [0, 0, 1]);
});

test("the previous task's samples change the data digest, but not the other splits", () => {
  const data = { manifest: { digest: 'sha256:a', sets: { train: 1 } }, warnings: ['x'] };
  const columns = { ids: ['a'], labels: [1], contents: ['c'] };
  const joined = (given: object) =>
    withPreviousTask(data as never, { columns: { ...columns, ...given }, warnings: ['y'] } as never);
  const one = joined({});
  assert.deepEqual(
    [one.warnings, Object.keys(one.manifest.sets)],
    [
      ['x', 'y'],
      ['train', 'retention'],
    ],
  );
  const digests = [{}, { labels: [2] }, { contents: ['d'] }, { ids: ['b'] }, { stretches: [] }].map(
    (given) => joined(given).manifest.digest,
  );
  assert.equal(new Set([...digests, 'sha256:a']).size, 6);
  assert.equal(joined({ paths: ['/elsewhere'] }).manifest.digest, one.manifest.digest);
  assert.equal(one.manifest.digest, digestOf('["sha256:a","retention",["a"],[1],["c"]]'), 'stopped runs have it');
});

test("a text model's summary has its maximum sequence length, and an unsupported input is rejected", () => {
  const described = (graph: object) =>
    modelSummary('file:a', { graph, preprocessing: { tokens: 8 }, defaultCut: 'input' } as never).preparation;
  const tokens = ['tokens', 'Embedding', { input_dim: 9, output_dim: 2 }] as const;
  const places = ['places', 'Positions', { input_dim: 20 }] as const;
  assert.equal(described(layerChain([8], tokens, places)), '8 tokens, or up to 20 with model.input.tokens');
  assert.equal(described(layerChain([8], tokens)), '8 tokens');
  const model = { graph: layerChain([8], tokens), preprocessing: { tokens: 8 }, defaultCut: 'input' };
  const { input, preprocessing, likelyPreprocessing } = modelSummary('file:a', model as never);
  assert.deepEqual([input, preprocessing, likelyPreprocessing], [undefined, { tokens: 8 }, undefined]);
  assert.throws(() => described(layerChain([8, 2])), /an input of shape \[8,2\].*no task/);
});

test('alsoFor warns about layers that the model lacks', () => {
  const job = resolved({ trainers: { cache: { alsoFor: [['last(3)'], ['last(4)']] } } }) as never;
  const warnings = jobWarnings(aJob({}), job, { graph: tinyGraph(), trainSamples: 25 });
  assert.equal(warnings.length, 1);
  assert.match(warnings.join(), /^trainers\.cache\.alsoFor .*found "last\(4\)"/);
});

test('the validation set is seen in test views too where a temperature or thresholds are fitted on it', () => {
  const rows = (task: string, calibrate: string) => {
    const job = { task, data: { testViews: { clips: 2, crops: 3 } }, output: { calibrate } };
    return totalTestViews(job as never, { train: 100, validation: 10, test: 1 });
  };
  const found = [
    rows('videoClassification', 'none'),
    rows('videoClassification', 'temperature'),
    rows('videoTagging', 'none'),
  ];
  assert.deepEqual(found, [6, 66, 66]);
  assert.equal(totalTestViews({ data: {} } as never, { train: 100, validation: 10, test: 1 }), 0);
});
