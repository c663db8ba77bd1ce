import assert from 'node:assert/strict';
import { it } from 'node:test';
import { aPlan, aStage, JobDriver, stateOfEpoch } from '../../testing/builders.ts';
import { checkpointIn, resumeFrom } from '../../testing/stopped-job.ts';
import { rewound } from './rewind.ts';

const [head, lora] = [aStage(), aStage({ name: 'lora', steps: 20, onEnter: 'restoreBest', optimizerState: 'reset' })];
const start = () => new JobDriver(aPlan({ replicas: 1, stages: [head, lora] })).gather(1);

for (const [where, script, expected] of [
  ['its start if no epoch beats the stage before', [7, 5, 3, 4, 2], [2, 9, stateOfEpoch(0), true]],
  ['its best epoch if that beats the stage before', [7, 5, 3, 9, 2], [4, 17, stateOfEpoch(3), false]],
] as const) {
  it(`a diverged stage is corrected from ${where}, and is not cached`, () => {
    const play = start();
    const checkpoint = rewound(checkpointIn(play, 5, script), lora) ?? assert.fail();
    const corrections = [{ field: 'learningRate', stage: 'lora', from: 1, to: 0.1, step: checkpoint.step + 1 }];
    const { epoch, firstStep, restoreDigest, resetOptimizer } = resumeFrom(play, checkpoint, { corrections }).work(
      'train',
    ).train;
    assert.deepEqual([epoch, firstStep, restoreDigest, resetOptimizer], expected);
    const stage = play.runToEnd(script).state.stages[1];
    assert.deepEqual([stage?.steps, stage?.epochs.map((one) => one.epoch)], [20, [2, 3, 4, 5, 6]]);
    assert.deepEqual(
      play.cachedStages().map(({ stageName }) => stageName),
      ['head'],
    );
  });
}

it('a first stage whose loss has not fallen is corrected from the pretrained weights', () => {
  assert.equal(rewound(checkpointIn(start(), 1, [5]), head), null);
});

it('a checkpoint is kept if the validation after it has beaten the stage before', () => {
  const checkpoint = checkpointIn(start(), 2, [7, 5], 'lastStep');
  const stepAfter = (accuracy: number) =>
    rewound(checkpoint, lora, { epoch: 2, step: 12, loss: 1, validation: { accuracy, loss: 1 - accuracy, count: 10 } })
      ?.step;
  assert.deepEqual([stepAfter(0.9), stepAfter(0.1)], [12, 8]);
});
