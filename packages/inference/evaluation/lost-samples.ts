// Fails an evaluation whose metrics would describe only a part of the data, by the limits of the model's training job.

import { allowedText, badSampleLimitOf, badSamplesAllowed } from '@thaw/common/data/bad-sample-limit.ts';
import { countClasses, findLostClass, lostClassText, SplitClasses } from '@thaw/common/data/lost-classes.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import { typesIn } from '@thaw/tasks/objectives/token-classification/bio-tags.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import type { LabeledData } from '../inputs/labeled-data.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import type { BadSample } from './evaluation.ts';

const remedy = 'repair or remove these samples';

/** `unreadable` are those of the data's samples that could not be decoded. Throws DataInvalid. */
export function requireFewLostSamples(
  { skipped, ...data }: Pick<LabeledData, 'ids' | 'labels' | 'regions' | 'skipped'>,
  unreadable: readonly Pick<BadSample, 'id'>[],
  model: Pick<TrainedModel, 'task' | 'labels' | 'maxBadSamples'>,
): void {
  const limit = badSampleLimitOf(model);
  const { count = 0, classes: absent = [] } = skipped ?? {};
  const [bad, samples] = [unreadable.length + count, data.ids.length + count];
  if (bad > badSamplesAllowed(limit, samples)) {
    const found = `${bad} of ${samples} samples are missing, invalid or unreadable`;
    const allowed = `the model's data.maxBadSamples allows at most ${allowedText(limit, samples)}`;
    throw new ThawError('DataInvalid', `DATA: ${found}; ${allowed}; ${remedy}`);
  }
  const { labels: kind } = objectiveOf(model.task);
  const counts = new SplitClasses(
    data,
    labelRules(kind).textLayout === 'words' ? typesIn(model.labels) : model.labels,
    kind,
  );
  const badCounts = counts.of(unreadable.map(({ id }) => id));
  const lost = findLostClass(countClasses(absent, badCounts), countClasses(absent, counts.all), limit);
  if (lost)
    throw new ThawError('DataInvalid', `DATA: ${lostClassText(lost, 'samples')} are missing or unreadable; ${remedy}`);
}
