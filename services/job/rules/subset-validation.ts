// Validation within long epochs (ADR 48).

import { modalityOf } from '@thaw/tasks/tasks.ts';
import { eachStage, type StageRule } from './stage-draft.ts';

/** A forward pass takes at most half as long as a training step, so the subset adds at most 3.2% to an interval. */
const subsetSamples = 1024;
const intervalSamplesMin = 16_000;
const intervalsMin = 3;

export const subsetValidation: StageRule = {
  name: 'subset-validation',
  since: 6,
  when: 'a video job has 48,000 training clips or more, in a stage with rollback that starts from the best epoch',
  sets: 'a validation on 1,024 fixed clips about every 16,000 training clips, which ends a harmful stage',
  why: 'An epoch takes a GPU about an hour.',
  apply: eachStage(({ onWorse, onEnter, batchNorm }, { spec, trainSamples }, index) => {
    const intervals = Math.floor(trainSamples / intervalSamplesMin);
    // The stage's initial model is its baseline, so it must be the one that a rollback would export.
    const hasBaseline = index > 0 && onWorse && onEnter === 'restoreBest' && batchNorm !== 'adapt';
    if (!hasBaseline || !modalityOf(spec.task).opensFiles || intervals < intervalsMin) return null;
    return { subsetValidation: { intervals, samples: subsetSamples } };
  }),
};
