// A language model is tested before and after training, and completes the same prompts both times.

import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Report__Output } from '@thaw/proto/gen/thaw/v1/Report.ts';
import { aPlan, aStage, JobDriver } from '../../testing/builders.ts';
import { directiveMessage } from '../membership/directive.ts';

const prompts = [[1, 2], [3], [4, 5, 6]];
const plan = aPlan({ replicas: 2, stages: [aStage({ steps: 4 })], prompts });

/** Trainers write their number, the prompt's and whether anything is trained. */
function writing(play: JobDriver): JobDriver {
  const isTrained = play.state.stages.length > 0 ? 1 : 0;
  for (const [self, [from, report]] of [...play.reports([9])].entries()) {
    const own = prompts.flatMap((_, prompt) =>
      prompt % 2 === self ? [{ prompt, tokens: [self, prompt, isTrained] }] : [],
    );
    play.dispatch({ kind: 'report', from, report: { ...report, completions: own } as Report__Output });
  }
  return play;
}

it('a language model is tested and validated with its pretrained weights before the first stage', () => {
  const play = new JobDriver(plan).gather(2);
  const { split, restoreDigest } = play.work('evaluate');
  assert.deepEqual([split, restoreDigest, play.state.stages.length], ['test', 'source', 0]);
  assert.deepEqual(directiveMessage(play.state)?.evaluate?.prompts, prompts.map((tokens) => ({ tokens }))); // biome-ignore format: one line
  writing(play);
  assert.equal(play.state.baseline?.test.accuracy, 0.9);
  assert.equal(play.state.test, null);
  assert.deepEqual([play.work('evaluate').split, play.work('evaluate').restoreDigest], ['validation', 'source']);
  assert.equal(play.reportAll().kind(), 'train');
  assert.ok(play.kinds().indexOf('sourceTested') < play.kinds().indexOf('stageStarted'));
});

it("a language model's completions before and after training are collected from all trainers", () => {
  const play = writing(new JobDriver(plan).gather(2));
  while (play.kind() !== 'evaluate' || play.work('evaluate').split !== 'test') play.reportAll();
  writing(play);
  assert.deepEqual(play.state.baseline?.completions, [[0, 0, 0], [1, 1, 0], [0, 2, 0]]); // biome-ignore format: one line
  assert.deepEqual(play.state.test?.completions, [[0, 0, 1], [1, 1, 1], [0, 2, 1]]); // biome-ignore format: one line
  assert.deepEqual([play.kind(), play.reportAll().kind()], ['store', 'finish']);
});

it('a pretrained language model is evaluated for a baseline even if the job reuses cached stages', () => {
  const first = writing(new JobDriver(plan).gather(2)).runToEnd();
  const again = new JobDriver(plan, first.cachedStages()).gather(2);
  assert.equal(again.work('evaluate').restoreDigest, 'source');
  assert.equal(writing(again).reportAll().work('evaluate').split, 'test');
  assert.notEqual(again.work('evaluate').restoreDigest, 'source');
  assert.equal(again.reportAll().kind(), 'finish');
});

/** Runs a job whose loss on one split is higher after training than before it, and lower on the other. */
function worsened(split: 'validation' | 'test', changes = {}): JobDriver {
  const play = writing(new JobDriver({ ...plan, ...changes }).gather(2)).reportAll();
  const { baseline } = play.state;
  assert.ok(baseline?.validation);
  const metricsOf = (own: typeof split) => ({ ...baseline.test, loss: own === split ? 0.01 : 100 });
  play.state = {
    ...play.state,
    baseline: { ...baseline, test: metricsOf('test'), validation: metricsOf('validation') },
  };
  return play.runToEnd();
}

it('a language model whose validation loss has risen is not exported, unless the job asks to keep it', () => {
  assert.equal(worsened('validation').state.failure?.code, 'WorseThanBefore');
  assert.equal(worsened('validation', { keepsWorseModel: true }).state.phase, 'Exporting');
});

it('the test loss does not decide whether a language model is exported', () => {
  assert.equal(worsened('test').state.phase, 'Exporting');
});
