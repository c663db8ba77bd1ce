import assert from 'node:assert/strict';
import { it } from 'node:test';
import { adviseLocalSteps, commonLocalSteps } from './local-steps-advice.ts';

const task = 'imageClassification';
const costs = {
  task,
  shards: 4,
  stepsPerEpoch: 1024,
  steps: 10_240,
  computeSeconds: 0.1,
  exchangeSeconds: 0.06,
} as const;

for (const [name, changes, localSteps, limitedBy] of [
  ['the smallest power of two that keeps the exchange within 5% of a round', {}, 16, null],
  ['1 if the gradient exchange is fast', { exchangeSeconds: 0.005 }, 1, null],
  ['more if the last round of an epoch is short', { stepsPerEpoch: 17 }, 32, null],
  ['at most 64', { exchangeSeconds: 10 }, 64, 'maximum'],
  ['at most a minute of steps per round', { computeSeconds: 10, exchangeSeconds: 100 }, 4, 'roundTime'],
  ['few enough to leave 16 rounds per stage', { steps: 128 }, 8, 'stageLength'],
  ['halved if a stage would have under 16 rounds', { steps: 127 }, 4, 'stageLength'],
  ['few enough for 100 rounds per stage in chat', { task: 'chat', steps: 399 }, 2, 'stageLength'],
  ['few enough for 100 rounds per LM stage', { task: 'languageModeling', steps: 400 }, 4, 'stageLength'],
  ['at most the steps of one epoch', { stepsPerEpoch: 4 }, 4, 'epochLength'],
  ['1 with more shards than local steps support', { shards: 257 }, 1, 'shards'],
] as const) {
  it(`the advised number of local SGD steps is ${name}`, () => {
    assert.deepEqual(adviseLocalSteps({ ...costs, ...changes }), { localSteps, limitedBy });
  });
}

it("the shorter a job's shortest training stage, the fewer local SGD steps are advised", () => {
  const common = (steps: number) =>
    commonLocalSteps(task, [
      { localSteps: 1, steps },
      { localSteps: 16, steps: 1000 },
    ]);
  assert.deepEqual([10_000, 100, 10].map(common), [16, 4, 1]);
});
