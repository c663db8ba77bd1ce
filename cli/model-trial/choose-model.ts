// Chooses the model of a new job. Some tasks have two models, each far better on some datasets, so the second is tried on
// a bounded number of samples outside the test set. It replaces the default only if the trial favors it (ADR 26).

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import type { GuessedJob } from '@thaw/datasets/guessing/guess-job.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { detectorTrial } from './detector-trial.ts';
import type { ModelTrial, NewJob } from './model-trial.ts';
import { probeTrial } from './probe-trial.ts';

const videoTrial = probeTrial('hf:microsoft/xclip-base-patch32');

export const modelTrials: Partial<Record<TaskName, ModelTrial>> = {
  objectDetection: detectorTrial('hf:facebook/detr-resnet-50'),
  videoClassification: videoTrial,
  videoTagging: videoTrial,
  semanticSegmentation: probeTrial('hf:facebook/dinov2-small'),
};

/** Returns the job with the chosen model and the reason. A trial that fails keeps the default model. */
export async function chooseModel(
  world: World,
  job: NewJob,
  trial = modelTrials[job.guessed.task],
): Promise<GuessedJob> {
  const { guessed } = job;
  if (!trial) return guessed;
  const { alternative } = trial;
  try {
    const { finding, isBetter, input } = await trial.run(world, job);
    const model = isBetter ? alternative : guessed.model;
    return { ...guessed, model, ...(input && { input }), choice: `${finding}, so ${model} is used` };
  } catch (thrown) {
    if (!(thrown instanceof ThawError)) throw thrown;
    return { ...guessed, choice: `${alternative} could not be tried, so ${guessed.model} is used: ${thrown.message}` };
  }
}
