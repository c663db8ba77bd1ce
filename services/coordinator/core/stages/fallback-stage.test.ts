import assert from 'node:assert/strict';
import { it } from 'node:test';
import { aPlan, aStage, incarnationOf, JobDriver, stateOfEpoch } from '../../testing/builders.ts';
import { checkpointIn, resumeFrom } from '../../testing/stopped-job.ts';
import { forecast } from '../progress/forecast.ts';
import { jobProgress } from '../progress/status.ts';
import { nextKey } from './stage-reuse.ts';

const regular = [
  aStage({ steps: 4, sampleLimit: { train: 16, validation: 6, validationParts: 2 } }),
  aStage({ name: 'lora', steps: 4, onEnter: 'restoreBest', onWorse: 'rollbackTies' }),
];
const fallback = aStage({
  name: 'full-head',
  steps: 8,
  onEnter: 'restoreBest',
  optimizerState: 'reset',
  isFallback: true,
});
const plan = aPlan({ stages: [...regular, fallback] });

/** A job whose head has reached 50%, at the start of its second stage. */
function afterHead(given = plan): JobDriver {
  const play = new JobDriver(given).gather(2);
  while (play.state.stages.length < 2) play.reportAll([5]);
  return play;
}

function inFallback(): JobDriver {
  const play = afterHead();
  while (play.state.stages.length < 3) play.reportAll([5]);
  return play;
}

it('only the stage with a sample limit validates a part of the validation set', () => {
  const [head, lora] = [new JobDriver(plan).gather(2), afterHead()].map((play) => play.reportAll().work('evaluate'));
  assert.deepEqual([head?.subsetSamples, head?.partOwners.length], [6, 2]);
  assert.deepEqual([lora?.subsetSamples, lora?.partOwners.length], [undefined, plan.parts.validation]);
});

it('a job whose second stage is accepted ends like one without a fallback', () => {
  const [own, plain] = [plan, aPlan({ stages: regular })].map((one) => afterHead(one).runToEnd([8]));
  assert.deepEqual([own?.state.phase, own?.state.test?.stage], ['Exporting', 1]);
  assert.deepEqual({ ...own?.state, plan }, { ...plain?.state, plan });
});

it('the progress and the time left include the fallback only once it is due', () => {
  const shown = ({ state }: JobDriver) => [
    jobProgress(state, [], 0).stages,
    forecast(state, [], 0).parts.stages.length,
  ];
  assert.deepEqual([afterHead(), inFallback()].map(shown), [
    [2, 2],
    [3, 3],
  ]);
});

it("after a rollback, the fallback continues the head's best epoch, and is tested", () => {
  const play = inFallback();
  const { stage, restoreDigest, resetOptimizer } = play.work('train').train;
  assert.deepEqual([stage, restoreDigest, resetOptimizer], [2, stateOfEpoch(0), true]);
  // Its validation has more samples than the head stage's, so a lower score does not roll it back.
  const { test, stages } = play.runToEnd([4]).state;
  assert.deepEqual([test?.stage, stages.map(({ rolledBack }) => rolledBack !== undefined)], [2, [false, true, false]]);
});

it('a run that resumes in the second stage or in the fallback tests the same epoch', () => {
  const { test } = inFallback().runToEnd([5]).state;
  for (const epoch of [1, 2, 3]) {
    const play = afterHead();
    resumeFrom(play, checkpointIn(play, epoch, [5]), { replicas: 1 });
    assert.deepEqual(play.runToEnd([5]).state.test, test);
  }
});

it('a job that reuses a rolled-back stage trains the fallback, or reuses it too', () => {
  const first = inFallback().runToEnd([5]);
  for (const reused of [2, 3]) {
    const play = new JobDriver(plan, first.cachedStages().slice(0, reused)).gather(2).runToEnd([5]);
    assert.deepEqual(play.state.test, first.state.test);
    assert.equal(play.kinds().filter((kind) => kind === 'stageStarted').length, 3 - reused);
  }
});

it('no fallback is looked up after a cached stage that was accepted', () => {
  const play = afterHead().runToEnd([8]);
  assert.equal(nextKey(play.state, play.cachedStages()), null);
});

it('all trainers extract the features of a fallback stage with one shard, which one of them then trains', () => {
  const play = new JobDriver(aPlan({ stages: [...regular, { ...fallback, shards: 1 }], chunks: 4 })).gather(2);
  const extractAll = (): void => {
    const [revision, from] = [play.state.directive?.revision ?? 0, incarnationOf(0)];
    const extracted = { revision, finished: [0, 1, 2, 3], capacity: 2, room: 'job', features: null, scores: [] };
    play.dispatch({ kind: 'extracted', from, extracted });
  };
  extractAll();
  while (play.state.stages.length < 3) play.reportAll([5]);
  assert.deepEqual([play.kind(), play.state.generation?.members.length], ['pass', 2]);
  extractAll();
  assert.deepEqual([play.reportAll().work('train').train.stage, play.state.generation?.members.length], [2, 1]);
});
