// The first event of a resumed run gives the view the earlier history.

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { epochInStage } from '@thaw/results/epoch-numbers.ts';
import type { JobEvent } from '@thaw/results/job-event.ts';
import { paint } from '@thaw/terminal/styled-line.ts';
import { foldUpdate } from './fold-update.ts';
import { historyLines } from './history.ts';
import { initialViewState } from './view-state.ts';

const validation = { loss: 0.3, accuracy: 0.9, macroF1: 0.9, auc: 0.95, count: 100 };
const resumed: JobEvent = {
  kind: 'jobResumed',
  term: 2,
  trainers: 3,
  stepsRedone: 12,
  stages: [
    { stage: 0, name: 'head', firstEpoch: 0, best: { epoch: 1, validation } },
    { stage: 1, name: 'block', firstEpoch: 4, best: null },
  ],
  stagesTotal: 3,
  stage: 1,
  epoch: 5,
  epochInStage: 1,
  step: 57,
  id: '2.40',
  sequence: 40,
  at: new Date(0).toISOString(),
};

function told(event: JobEvent) {
  const start = initialViewState({ monotonic: 0, wall: 0 });
  const { state, history } = foldUpdate(start, { status: null, events: [JSON.stringify(event)] });
  const lines = history.flatMap((entry) => historyLines(entry, Number.POSITIVE_INFINITY));
  return { state, text: lines.map((spans) => paint(spans, false)).join('\n') };
}

it('a resumed run shows the stage, epoch and step from which it continues', () => {
  const { state, text } = told(resumed);
  assert.deepEqual(
    [state.stagesTotal, state.stages.map(({ name }) => name), state.lastEpoch],
    [3, ['head', 'block'], 4],
  );
  assert.deepEqual(
    [1, 5].map((epoch) => epochInStage(state, epoch)),
    [2, 2],
  );
  assert.match(text, /resumed in stage 2 of 3 "block", epoch 2, after step 57, 3 trainers; about 12 steps repeated$/);
});

it('a run that has to resume from the beginning tells the user that cached features are still reused', () => {
  const anew = { ...resumed, stages: [], stage: 0, epoch: 0, epochInStage: 0, step: 0, stepsRedone: 0 };
  assert.match(
    told({ ...anew, damaged: ['the snapshot after step 9 cannot be used'] }).text,
    /resumed at the beginning, 3 trainers; cached features are reused\. warning: the snapshot after step 9/,
  );
  const steps = told({ ...anew, stepsRedone: 12 }).text;
  assert.match(steps, /beginning, 3 trainers; about 12 steps repeated; cached features are reused$/);
});
