import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { aPreparedJob } from '@thaw/coordinator/testing/a-prepared-job.ts';
import { aStage } from '@thaw/coordinator/testing/builders.ts';
import { stageCuts } from '@thaw/graph/stages/feature-levels.ts';
import { mockMachine } from '../processes/testing/mock-machine.ts';
import { scriptedModels } from '../testing/scripted-processes.ts';
import { type ExtractionOptions, extractFeatures } from './extract-features.ts';

/** Samples that are called t0, t1, … in training and v0, v1, … in validation, of the classes 0 and 1 in turn. */
function aSet(letter: string, length: number) {
  const ids = Array.from({ length }, (_, i) => `${letter}${i}`);
  return { ids, paths: ids, labels: ids.map((_, i) => i % 2), byteLengths: ids.map(() => 1) };
}

const job = aPreparedJob({ stages: [aStage()] });
const sets = { train: aSet('t', 300), validation: aSet('v', 3), test: aSet('x', 1) };
const firstOfTraining = (count: number) => new Map(sets.train.ids.slice(0, count).map((id) => [id, 1]));

function see(foldOf: ExtractionOptions['foldOf'], more: Partial<ExtractionOptions> = {}, prepared = job) {
  const seeing = { foldOf, progress: () => undefined, ending: new AbortController().signal, ...more };
  return extractFeatures(
    { env: {}, cacheDirectory: '/cache' },
    { ...prepared, manifest: { ...job.manifest, sets } },
    seeing,
  );
}

it('feature extraction returns each readable sample with its features, label and fold', async (context) => {
  scriptedModels(context, {
    computeFeatures({ subject: { refs } }, tell) {
      tell({ kind: 'progress', phase: 'features', done: 1, total: 3 });
      tell({ kind: 'badSample', id: 't2', reason: 'torn' });
      const rows = refs.map(({ set, index }) =>
        index === 2 ? null : Float32Array.of(set === 'train' ? index : -index),
      );
      return { features: { rows, computed: 1, sampleSeconds: 0.5 } };
    },
  });
  const samples = [
    { features: Float32Array.of(4), ref: { set: 'train', index: 4, view: 0 }, label: 0, fold: 1 },
    { features: Float32Array.of(-1), ref: { set: 'validation', index: 1, view: 0 }, label: 1, fold: 3 },
  ];
  const told: number[] = [];
  const seen = await see(new Map(Object.entries({ v1: 3, t2: 2, t4: 1, y0: 1 })), {
    progress: (done) => told.push(done),
  });
  assert.deepEqual(told, [1]);
  assert.deepEqual(seen, { samples, bad: ['t2: torn'], computed: 1, sampleSeconds: 0.5 });
});

// A block has 32 samples, and a process is worth four blocks.
for (const [samples, processesMax, parts] of [
  [224, 4, [224]],
  [225, 4, [128, 97]],
  [280, 4, [128, 152]],
  [280, 1, [280]],
] as const) {
  it(`feature extraction with at most ${processesMax} process(es) splits ${samples} samples into workloads of ${parts.join(' and ')}`, async (context) => {
    const sizes: number[] = [];
    scriptedModels(context, {
      computeFeatures({ subject: { refs } }, tell) {
        const { length } = refs;
        sizes.push(length);
        tell({ kind: 'progress', phase: 'features', done: length, total: length });
        return {
          features: { rows: refs.map(({ index }) => Float32Array.of(index)), computed: length, sampleSeconds: length },
        };
      },
    });
    let told: number[] = [];
    const progress = (...counts: number[]): void => {
      told = counts;
    };
    const seen = await see(firstOfTraining(samples), { processesMax, progress });
    assert.deepEqual([sizes, told], [parts, [samples, samples]]);
    assert.deepEqual([seen.computed, seen.sampleSeconds], [samples, Math.min(...parts)]);
    assert.deepEqual(
      seen.samples.map(({ features }) => features[0]),
      [...Array(samples).keys()],
    );
  });
}

it('feature extraction rejects non-finite features', async (context) => {
  const rows = [Float32Array.of(1, 2), Float32Array.of(1, Number.NaN)];
  scriptedModels(context, { computeFeatures: () => ({ features: { rows, computed: 2, sampleSeconds: 1 } }) });
  await assert.rejects(see(firstOfTraining(2)), { code: 'NonFinite', message: /^t1: .*NaN/ });
});

it('feature extraction kills all processes when one of them fails', async (context) => {
  const models = scriptedModels(context, {
    computeFeatures: ({ subject: { refs } }) =>
      refs[0]?.index === 0 ? new Promise(() => undefined) : Promise.reject(new ThawError('OutOfMemory', 'no room')),
  });
  await assert.rejects(see(firstOfTraining(256), { processesMax: 2 }), { message: 'no room' });
  assert.deepEqual(
    models.map(({ signal }) => signal),
    ['SIGKILL', 'SIGKILL'],
  );
});

for (const [what, machine, trainers, processes] of [
  ['CPU cores for two processes', { processors: 4 }, { threads: 2 }, 2],
  ['CPU cores for one and a half processes', { processors: 3 }, { threads: 2 }, 1],
  ['memory for one process', { memoryBytes: 2e9 }, {}, 1],
  ['a GPU', {}, { gpus: 1 }, 1],
] as const) {
  it(`feature extraction uses a process count of ${processes} on a machine with ${what}`, async (context) => {
    mockMachine(context, machine);
    const models = scriptedModels(context, {
      computeFeatures: () => ({ features: { rows: [], computed: 0, sampleSeconds: 1 } }),
    });
    const stage = {
      stage: job.job.stages[0],
      plan: aStage(),
      trainable: [],
      ...stageCuts(job.graph, job.job.stages)[0],
    };
    const changed = { ...job.job, trainers: { ...job.job.trainers, ...trainers } };
    await see(firstOfTraining(256), {}, { ...job, job: changed, stages: [stage as never] });
    assert.equal(models.length, processes);
  });
}
