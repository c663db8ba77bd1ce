import assert from 'node:assert/strict';
import { test } from 'node:test';
import { version } from '@thaw/common/system/version.ts';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import { sparseOf } from '@thaw/tasks/evaluation/sparse-counts.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import { noFeatureGain } from '../core/stages/feature-gain.ts';
import { aHello, aPlan, aReady, aStage, JobDriver } from '../testing/builders.ts';
import { buildReport, testedFold } from './build-report.ts';

const facts = {
  weightsDigest: 'w',
  dataDigest: 'd',
  modelDigest: 'm',
  seed: 7,
  loss: plainCrossEntropy,
  testIds: ['a', 'b'],
  classes: ['no', 'yes'],
};

test("the report has each stage's time and metrics, and the selected epoch's test metrics", () => {
  const stages = [aStage(), aStage({ name: 'all', metric: 'loss' })];
  const play = new JobDriver(aPlan({ stages, warnings: ['careful'] })).gather(2).runToEnd([6, 8, 5, 7]);
  const { state } = play;
  const report = buildReport(state, { ...facts, endedAt: state.startedAt + 90_000 });
  const told = report.stages.map(({ name, steps, epochs, best, validation }) => [
    name,
    steps,
    epochs,
    best,
    validation?.accuracy,
  ]);
  assert.deepEqual(told, [
    ['head', 8, 2, { epoch: 1, metric: 'accuracy', value: 0.8 }, 0.8],
    ['all', 8, 2, { epoch: 3, metric: 'loss', value: 3 / 10 }, 0.7],
  ]);
  assert.deepEqual([report.steps, report.stepsReused, report.generations, report.shards], [16, 0, 1, 8]);
  assert.deepEqual(
    [report.trainers, report.warnings, report.resumes],
    [['trainer-0', 'trainer-1'], ['careful'], undefined],
  );
  const training = state.stages.reduce((sum, { startedAt, endedAt }) => sum + (endedAt ?? 0) - startedAt, 0);
  assert.deepEqual(report.seconds, { total: 90, training: training / 1000 });
  assert.deepEqual([report.test.epoch, report.test.accuracy, report.test.count], [3, 0.7, 30]);
  assert.ok(!('stage' in report.test) && !('testIds' in report));
});

test("the report's training time excludes stages that were reused from the cache", () => {
  const plan = aPlan({ stages: [aStage(), aStage({ name: 'all' })] });
  const before = new JobDriver(plan).gather(2).runToEnd([6, 8, 5, 7]);
  const again = new JobDriver(plan, before.cachedStages().slice(0, 1)).gather(2).runToEnd([6, 8, 5, 7]);
  const report = buildReport(again.state, { ...facts, endedAt: again.now });
  assert.deepEqual([report.steps, report.stepsReused], [16, 8]);
  const trainedAt = new Date(Number(before.state.stages[0]?.endedAt)).toISOString();
  assert.deepEqual(report.stages[0]?.reused, { job: 'digits', uid: '01TEST', trainedAt });
  const [, own] = report.stages;
  assert.equal(report.seconds.training, own?.seconds);
});

test("the report gives the exported epoch's accuracy on the pretrained model's original task", () => {
  const plan = aPlan({
    retention: { classes: 2, maxDrop: null, onExceed: 'stop' },
    samples: { train: 100, validation: 20, test: 20, retention: 10 },
    parts: { validation: 3, test: 3, retention: 1 },
    stages: [aStage({ steps: 12 })],
  });
  // The second of three epochs is the best.
  const { state, now } = new JobDriver(plan).gather(2).runToEnd([6, 8, 5]);
  const { test: tested, oldTask } = buildReport(state, { ...facts, endedAt: now });
  assert.deepEqual([tested.epoch, oldTask?.after?.accuracy], [1, 0.8]);
  assert.deepEqual([oldTask?.before, oldTask?.maxDrop, oldTask?.onExceed], [state.previousTask, null, 'stop']);
});

test('the report has the test cross-entropy before and after calibration', () => {
  const { state, now } = new JobDriver(aPlan({ calibrate: 'temperature' })).gather(2).runToEnd();
  const resumed = { times: 1, stepsRedone: 3, at: null };
  const tested = state.test && { ...state.test, crossEntropy: { plain: 0.75, tempered: 0.5 } };
  const report = buildReport({ ...state, resumed, test: tested }, { ...facts, endedAt: now });
  const { temperature, crossEntropyBefore, crossEntropyAfter } = report.test.calibrated ?? {};
  assert.deepEqual([temperature, crossEntropyBefore, crossEntropyAfter], [state.calibration?.temperature, 0.75, 0.5]);
  assert.deepEqual(report.resumes, { times: 1, stepsRedone: 3 });
});

test('the report includes the baseline test result and the serving decision', () => {
  const repeat = { serve: 'ifBetter', metric: 'accuracy' } as const;
  const play = new JobDriver(aPlan({ prompts: [], repeat })).gather(2).reportAll([2]).runToEnd([9]);
  const { baseline, test: tested, serving } = buildReport(play.state, { ...facts, endedAt: play.now });
  assert.deepEqual([baseline?.accuracy, tested.accuracy, serving?.isServed], [0.2, 0.9, true]);
});

test('the saved result of a cross-validation fold has aggregate test metrics, but no individual samples', () => {
  const { state } = new JobDriver(aPlan()).gather(2).runToEnd([7]);
  const { version, task, names, sums } = testedFold(state, facts.classes);
  assert.deepEqual([version, task, names, sums.count, sums.kept], [1, 'imageClassification', ['no', 'yes'], 30, {}]);
});

test('the report lists trainers sorted by name, not in join order', () => {
  const play = new JobDriver(aPlan());
  for (const [i, name] of ['b', 'a'].entries()) play.dispatch({ kind: 'hello', hello: aHello(i, { name }) });
  const { state, now } = play.join(2).runToEnd();
  assert.deepEqual(buildReport(state, { ...facts, endedAt: now }).trainers, ['a', 'b']);
});

test('the report of a job with default settings omits the fields of unused features', () => {
  const { state, now } = new JobDriver(aPlan()).gather(2).runToEnd();
  const classSamples = { train: [1, 2], validation: [3, 4], test: [5, 6] };
  const report = buildReport(state, { ...facts, classSamples, endedAt: now });
  const { seconds: _seconds, stages, test: tested, ...others } = report;
  const { engineClass, probeDigest } = aReady();
  assert.deepEqual(others, {
    thawVersion: version,
    version: 1,
    task: 'imageClassification',
    name: 'digits',
    uid: '01TEST',
    jobDigest: state.plan.jobDigest,
    weightsDigest: 'w',
    dataDigest: 'd',
    modelDigest: 'm',
    seed: 7,
    loss: plainCrossEntropy,
    engineClass,
    probeDigest,
    trainers: ['trainer-0', 'trainer-1'],
    shards: 8,
    generations: 1,

    steps: 8,
    stepsReused: 0,
    samples: state.plan.samples,
    badSamples: state.badSamples,
    featureCache: noFeatureGain,
  });
  assert.deepEqual(
    stages.map(({ ended, reused, history }) => [ended, reused, history]),
    [['all 8 steps are done', null, state.stages[0]?.epochs]],
  );
  assert.deepEqual(tested.perClass?.[1]?.samples, { train: 2, validation: 4, test: 6 });
});

test('the report includes the layer unfreezing order, rolled-back stages and feature cache statistics', () => {
  const { state, now } = new JobDriver(aPlan({ stages: [aStage(), aStage({ name: 'one', ranked: 1 })] }))
    .gather(2)
    .runToEnd();
  const [rolledBack, featureGain] = [{ toEpoch: 1 }, { ...noFeatureGain, read: 7 }];
  const stages = state.stages.map((stage) => (stage.stage === 1 ? { ...stage, rolledBack } : stage));
  const report = buildReport({ ...state, stages, featureGain }, { ...facts, endedAt: now });
  assert.deepEqual(
    [
      report.ranking?.blocks.map(({ block }) => block),
      report.stages.map((stage) => stage.rolledBack),
      report.featureCache,
    ],
    [['middle', 'first', 'last'], [undefined, rolledBack], featureGain],
  );
});

test('a calibrated run reports the calibration error before and after', () => {
  const { state, now } = new JobDriver(aPlan({ calibrate: 'temperature' })).gather(2).runToEnd();
  const { pending, test: tested } = state;
  assert.ok(pending.testSums && tested);
  // Four of eight predictions are correct, and all have this confidence.
  const cell = (name: string, sureness: number) => ({
    [name]: sparseOf([8]),
    [`${name}Right`]: sparseOf([4]),
    [`${name}Sum`]: sparseOf([8 * sureness * fixedPointScale]),
  });
  const counts = { ...pending.testSums.counts, ...cell('confidence', 0.75), ...cell('temperedConfidence', 0.625) };
  const changes = {
    pending: { ...pending, testSums: { ...pending.testSums, counts } },
    test: { ...tested, crossEntropy: { plain: 1, tempered: 1 } },
  };
  const { calibrated } = buildReport({ ...state, ...changes }, { ...facts, endedAt: now }).test;
  assert.deepEqual(
    [calibrated?.errorBefore, calibrated?.errorAfter, calibrated?.calibration[0]?.confidence],
    [0.25, 0.125, 0.625],
  );
});

test("a stage's gain is its accuracy against the last accepted stage, even if the stages monitor the loss", () => {
  const planned = ['head', 'block', 'all'].map((name) => aStage({ name, metric: 'loss' }));
  const { state, now } = new JobDriver(aPlan({ stages: planned })).gather(2).runToEnd([6, 5, 4, 3, 7, 9]);
  const stages = state.stages.map((stage, i) => (i === 1 ? { ...stage, rolledBack: { toEpoch: 0 } } : stage));
  assert.deepEqual(
    buildReport({ ...state, stages }, { ...facts, endedAt: now }).stages.map(({ gain }) => gain),
    [
      { metric: 'accuracy', value: 0.6, change: null },
      { metric: 'accuracy', value: 0.4, change: 0.4 - 0.6 },
      { metric: 'accuracy', value: 0.9, change: 0.9 - 0.6 },
    ],
  );
});
