import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { activitySecondsOf } from '@thaw/results/activities.ts';
import type { BlobStore } from '@thaw/results/output-folder/blob-store.ts';
import { weightsDigest } from '@thaw/results/output-folder/final-weights.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { tinyGraph, tinyOutput, tinyWeights } from '../../../test/support/fixtures/tiny-graph.ts';
import { tinyModelSize } from '../../../test/support/fixtures/tiny-model.ts';
import type { JobState } from '../core/state/state.ts';
import { aPreparedJob } from '../testing/a-prepared-job.ts';
import { aPlan, aStage, JobDriver } from '../testing/builders.ts';
import { type ExportOptions, resultExporter } from './export-result.ts';

const plain = aPreparedJob({ stages: [aStage()] });
const trained = writeSafetensors(new Map([['head/output/bias', { shape: [2], data: Float32Array.of(1, 2) }]]), {});

/** A store that has the trained state under the digests that `isThere` accepts. */
async function storeOf(context: TestContext, isThere = (_digest: string) => true): Promise<BlobStore> {
  const file = path.join(await temporaryFolder(context), 'state');
  await writeFile(file, trained);
  const giving = (what: unknown) => async (digest: string) => (isThere(digest) ? what : assert.fail(digest));
  return { file: giving(file), read: giving(trained) } as unknown as BlobStore;
}

/** Exports a job, and returns what was written of the files that only some jobs have. */
async function exported(
  context: TestContext,
  state: JobState,
  prepared: PreparedJob,
  more: Partial<ExportOptions> = {},
) {
  const out = await temporaryFolder(context);
  const blobs = await storeOf(context);
  await resultExporter({ out, prepared, blobs, clock: { wall: () => 2_000_000 }, ...more }).export(state);
  const files = resultFiles(out);
  const names = (['calibration', 'thresholds', 'trained', 'testedFold', 'questions'] as const).filter((one) =>
    existsSync(files[one]),
  );
  return { names, files, read: async (name: keyof typeof files) => JSON.parse(await readFile(files[name], 'utf8')) };
}

it('the export of a job with default settings omits the files and report fields of unused features', async (context) => {
  const { names, read } = await exported(context, new JobDriver(aPlan()).gather(2).runToEnd().state, plain);
  assert.deepEqual(
    [names, await read('labels'), (await read('report')).missingSamples],
    [[], ['no', 'yes'], undefined],
  );
});

it('the export does not read a whole checkpoint into memory at once', async (context) => {
  const blobs = { ...(await storeOf(context)), read: () => assert.fail('it is read whole') };
  await exported(context, new JobDriver(aPlan()).gather(2).runToEnd().state, plain, { blobs });
});

it('the export writes a file for each optional result, such as calibration and thresholds', async (context) => {
  const plan = aPlan({ calibrate: 'temperature', repeat: { serve: 'ifBetter', metric: 'accuracy' } });
  const state = { ...new JobDriver(plan).gather(2).runToEnd().state, thresholds: [0.25, 0.75] };
  const data = { ...plain.job.data, split: { ...plain.job.data.split, fold: { number: 1, of: 5 } } };
  const missing = ['gone.png'];
  const prepared = { ...plain, job: { ...plain.job, data }, missing };
  const { names, read } = await exported(context, state, prepared);
  assert.deepEqual(names, ['calibration', 'thresholds', 'trained', 'testedFold']);
  assert.deepEqual(await read('calibration'), { version: 1, ...state.calibration });
  assert.deepEqual(await read('thresholds'), { version: 1, thresholds: { no: 0.25, yes: 0.75 } });
  assert.deepEqual((await read('testedFold')).names, ['no', 'yes']);
  assert.deepEqual((await read('report')).missingSamples, { count: 1, listed: missing });
});

it("the report records the pretrained model's source and lists at most 200 missing samples", async (context) => {
  const pretrained = { source: 'hf:owner/name', commit: 'abc', licence: null, files: [] };
  const missing = Array.from({ length: 201 }, (_, i) => `${i}.png`);
  const { state } = new JobDriver(aPlan()).gather(2).runToEnd();
  const report = await (await exported(context, state, { ...plain, pretrained, missing })).read('report');
  assert.deepEqual(
    [report.pretrained, report.missingSamples],
    [pretrained, { count: 201, listed: missing.slice(0, 200) }],
  );
});

it('the export writes the best weights, the preprocessing and the dataset metadata', async (context) => {
  const { state } = new JobDriver(aPlan()).gather(2).runToEnd([8, 5]);
  const best = state.stages[0]?.best?.stored?.digest;
  const blobs = await storeOf(context, (digest) => digest === best);
  const [ofData, questions] = [
    { columns: { label: 'kind' }, testViews: { clips: 1, crops: 3 } } as const,
    [{ text: 'Hi', tokens: [7] }],
  ];
  const prepared = {
    ...plain,
    job: { ...plain.job, data: { ...plain.job.data, ...ofData } },
    labelForm: 'csv',
    questions,
  };
  const { read } = await exported(context, state, prepared, { blobs });
  const report = await read('report');
  const weights = new Map(plain.weights).set('head/output/bias', { shape: [2], data: Float32Array.of(1, 2) });
  assert.deepEqual(report, {
    ...report,
    weightsDigest: weightsDigest(weights),
    dataDigest: plain.manifest.digest,
    modelDigest: plain.modelDigest,
    seed: 7,
    labelForm: 'csv',
    ...ofData,
  });
  assert.deepEqual(report.test.perClass[0].samples, { train: 3, validation: 1, test: 1 });
  assert.deepEqual(await read('questions'), { version: 1, questions });
  assert.deepEqual(await read('preprocessing'), {
    ...plain.job.model.preprocessing,
    interpolation: 'bicubic',
    antialias: true,
  });
});

it('the exported SavedModel contains the calibration temperature', async (context) => {
  const { state } = new JobDriver(aPlan({ calibrate: 'temperature' })).gather(2).runToEnd();
  const graph = tinyGraph({
    head: [{ kind: 'globalAveragePooling' }, { ...tinyOutput, units: 2 } as typeof tinyOutput],
  });
  const { model, output } = plain.job;
  const preprocessing = { ...model.preprocessing, height: tinyModelSize, width: tinyModelSize };
  const job = {
    ...plain.job,
    model: { ...model, preprocessing },
    output: { ...output, formats: ['savedModel'] as const },
  };
  const fitted = { ...state, calibration: { ...state.calibration, temperature: 1.2345 } } as JobState;
  const { files } = await exported(context, fitted, { ...plain, job, graph, weights: tinyWeights(graph) });
  assert.ok((await readFile(files.savedModel)).includes(Buffer.from(Float32Array.of(1.2345).buffer)));
});

it("the report's time breakdown includes the time spent exporting", async (context) => {
  const activitySeconds = activitySecondsOf(() => 1);
  const { state } = new JobDriver(aPlan()).gather(2).runToEnd();
  const times = [2_000_000];
  const clock = { wall: () => times.shift() ?? 2_003_000 };
  const { read } = await exported(context, { ...state, activitySeconds }, plain, { clock });
  assert.deepEqual((await read('report')).secondsByActivity, { ...activitySeconds, export: 4 });
});
