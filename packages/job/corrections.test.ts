import assert from 'node:assert/strict';
import { it } from 'node:test';
import { resolvedTinyJob } from '../../test/support/fixtures/resolved-tiny-job.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import type { EditedRun } from './corrected-stages.ts';
import { changesBetween, lowerRateSettings, settingAdvice } from './corrections.ts';
import type { JobFacts } from './job-facts.ts';
import { parseJobFile } from './parse.ts';
import { resolveJob } from './resolve.ts';
import { resumedJob } from './resumed-job.ts';

const text = aTinyJob({ spec: { model: { head: undefined }, data: { shards: undefined }, train: undefined } });

function resolved(set: readonly string[], samples = 500, run?: Omit<EditedRun, 'now'>) {
  const parsed = parseJobFile(text, 'job.yaml', set);
  const facts = {
    labels: { names: ['a', 'b'], values: new Uint32Array(samples) },
    defaultCut: 'last',
    features: [4, 4, 64],
    blocks: 3,
    format: 'imageFolder',
    samples: { settings: {}, augment: [], warnings: [] },
  } as unknown as JobFacts;
  const fresh = resolveJob(parsed, { ...facts, hasTensorflow: true });
  const job = run ? resumedJob({ ...run, now: parsed.job.spec }, parsed, fresh) : fresh;
  const stopped = { stored: job, before: parsed.job.spec, endedStages: 0 };
  return { job, stopped, advice: lowerRateSettings(parsed.job.spec, job) };
}

const ownStages =
  'train.schedule.stages=[{name: a, trainable: [head/**], epochs: 4, advanceOn: {metric: loss, patience: 2}}]';
const presets = ['linear-probe', 'last-blocks', 'lp-ft', 'lp-lora', 'ulmfit', 'fastai', 'full', 'auto'];

for (const schedule of [ownStages, ...presets.map((preset) => `train.schedule.preset=${preset}`)]) {
  it(`the advised learning rate is accepted, and is about ten times lower: ${schedule}`, () => {
    for (const samples of [500, 200_000]) {
      for (const set of [[schedule], [schedule, 'train.optimizer.sgd.learningRate=3']]) {
        const { job, stopped, advice } = resolved(set, samples);
        for (const [stage, setting] of advice.entries()) {
          const corrected = resolved([...set, String(setting)], samples, stopped).job;
          assert.ok(
            Number(corrected.stages[stage]?.learningRate) < Number(job.stages[stage]?.learningRate) / 9,
            String(setting),
          );
        }
      }
    }
  });
}

for (const [setting, field] of [
  ['train.gradientClip.norm=1', 'train.gradientClip'],
  ['train.onNonFinite=skipStep', 'train.onNonFinite'],
  ['data.maxBadSamples=0.5', 'data.maxBadSamples'],
  ['epochs=9', 'epochs'],
  ['train.schedule.stages[0].advanceOn.patience=5', 'patience'],
  ['train.schedule.stages[0].advanceOn.metric=accuracy', null],
  ['train.schedule.stages[0].warmup=5', 'warmup'],
  ['train.localSteps=2', null],
  ['train.optimizer.adam={learningRate: 0.001, beta1: 0.5}', null],
  ['train.microBatch=3', null],
  ['train.optimizer.sgd.learningRate=0.001', null],
] as const) {
  it(`a resume ${field ? 'accepts' : 'rejects'} ${setting}`, () => {
    const { job: before, stopped } = resolved([ownStages]);
    const resume = () =>
      changesBetween(before, resolved([ownStages, setting], 500, stopped).job).map((change) => change.field);
    if (field) assert.deepEqual(resume(), [field]);
    else assert.throws(resume, { code: 'OutputConflict', message: new RegExp(`found ${setting.slice(0, 9)}`) });
  });
}

it('an ended stage keeps its settings, and a shortened one finishes its epoch', () => {
  const set = ['train.schedule.preset=lp-ft', 'epochs=9'];
  const { job, stopped } = resolved(set);
  const trained = { ...stopped, endedStages: 1, begun: { epochs: 4, steps: 35 } };
  const changes = changesBetween(job, resolved([...set, 'epochs=2'], 500, trained).job);
  assert.deepEqual(changes, [{ field: 'epochs', stage: 'all', from: 9, to: 4 }]);
});

it('the advice for a field that the command line has set is another override', () => {
  const setting = 'train.optimizer.adam.learningRate=0.001';
  assert.match(settingAdvice(setting, ['train.seed=1']), /in the job file/);
  assert.match(settingAdvice(setting, ['train.optimizer={adam: {learningRate: 1}}']), /--set/);
});

it('the advised learning rate is a tenth of the one that restarts have left', () => {
  const parsed = parseJobFile(aTinyJob(), 'job.yaml');
  const [, advised] = lowerRateSettings(parsed.job.spec, resolvedTinyJob(), 1 / 16);
  assert.equal(advised, 'train.schedule.stages[1].learningRate=0.000013');
});
