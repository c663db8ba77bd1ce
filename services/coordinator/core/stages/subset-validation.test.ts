import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import { aPlan, aStage, aTrained, incarnationOf, JobDriver, stateOfEpoch } from '../../testing/builders.ts';
import { checkpointIn, resumeFrom } from '../../testing/stopped-job.ts';
import { rewound } from '../checkpoints/rewind.ts';
import { metricsBySplit } from '../progress/status.ts';
import type { SubsetRecord } from '../state/stage-record.ts';
import { judgeSubset } from './subset-validation.ts';

const subset = { everySteps: 4, samples: 20, parts: 2 };
const lora = aStage({
  name: 'lora',
  stepsPerEpoch: 16,
  steps: 32,
  onEnter: 'restoreBest',
  onWorse: 'rollback',
  subset,
});

/** A job that has trained its head for steps 1 to 4, and then reported up to the end of `step`. */
function trainedTo(step: number, correct: number, changes: Partial<JobPlan> = {}): JobDriver {
  const play = new JobDriver(aPlan({ stages: [aStage({ steps: 4 }), lora], ...changes })).gather(2);
  while (!play.state.stages[1]?.subset) play.reportAll([9]);
  while (play.state.cursor.step < step) play.reportAll([correct]);
  return play;
}

function validatedSteps({ state }: JobDriver): number[] {
  return state.outbox.flatMap(({ entry }) => (entry.kind === 'subsetEvaluated' ? [entry.step] : []));
}

it('a stage is validated before its first step and within each epoch, which keeps its sums', () => {
  const play = trainedTo(8, 8);
  assert.deepEqual(play.work('evaluate').partOwners, [0, 1]);
  assert.deepEqual(play.reportAll([8]).work('train').train.priorSums, aTrained(8).sums);
  const metrics = metricsBySplit(play.state, []);
  assert.deepEqual([metrics.subset.accuracy, metrics.validation.accuracy], [0.8, 0.9]);
  assert.deepEqual(validatedSteps(play.runToEnd([10])), [4, 8, 12, 16, 24, 28, 32]);
  assert.deepEqual([play.state.stages[1]?.steps, play.state.stages[1]?.rolledBack], [32, undefined]);
});

it('a harmful stage ends within its epoch, and is rolled back', () => {
  const { stages, latestState } = trainedTo(4, 1).runToEnd([1]).state;
  assert.deepEqual(
    [stages[1]?.steps, stages[1]?.rolledBack, latestState?.digest],
    [12, { toEpoch: 0 }, stateOfEpoch(0)],
  );
});

it('a stage that collapses after a good epoch keeps that epoch', () => {
  const { stages, test } = trainedTo(24, 10).runToEnd([1]).state;
  assert.deepEqual([stages[1]?.steps, stages[1]?.rolledBack, test?.epoch], [28, undefined, 1]);
});

it('a resumed run repeats the validation that follows its checkpoint, and ends at the same step', () => {
  const play = trainedTo(8, 1).reportAll([1]);
  resumeFrom(play, { ...checkpointIn(play, 1, [1]), step: 12 }, { replicas: 1 }).runToEnd([1]);
  assert.deepEqual([validatedSteps(play), play.state.stages[1]?.steps], [[4, 8, 12, 16], 12]);
});

it('a corrected stage that starts again forgets its strikes', () => {
  const play = trainedTo(12, 1).reportAll([1]);
  resumeFrom(play, rewound(checkpointIn(play, 1, [1]), lora) ?? assert.fail(), { replicas: 1 }).runToEnd([1]);
  assert.deepEqual(validatedSteps(play), [4, 8, 12, 8, 12, 16]);
});

it('a trial that pauses after a harmful stage does not await a checkpoint that was lost with a trainer', () => {
  const play = trainedTo(16, 1, { pause: { stage: 1, epochs: 1 } });
  play.dispatch({ kind: 'lost', from: incarnationOf(0), reason: 'killed' });
  assert.equal(play.runToEnd([1]).state.phase, 'Cancelled');
});

for (const [what, scores, expected, { count = 1024, metric = 'accuracy', slope = -1 } = {}] of [
  ['a collapse', [0.8, 0.3, 0.2, 0.25], 3],
  ['a collapse in a stage that selects by loss', [0.8, 0.3, 0.2, 0.25], 3, { metric: 'loss' }],
  ['a lasting dip of seven points', [0.8, 0.73, 0.73, 0.73], 0],
  ['a deep dip that recovers', [0.8, 0.4, 0.4, 0.6], 0],
  ['an interrupted drop', [0.8, 0.3, 0.79, 0.3], 1],
  ['a drop within the noise of few samples', [0.8, 0.6, 0.6, 0.6], 0, { count: 40 }],
  ['a drop while the loss improves', [0.8, 0.6, 0.6, 0.6], 0, { slope: 1 }],
] as [string, number[], number, { count?: number; metric?: string; slope?: number }?][]) {
  it(`${what} leaves ${expected} strikes`, () => {
    let record: SubsetRecord | undefined;
    for (const [step, accuracy] of scores.entries())
      record = judgeSubset({ metric }, record, { step, latest: { loss: 1 + slope * accuracy, count, accuracy } });
    assert.equal(record?.strikes, expected);
  });
}
