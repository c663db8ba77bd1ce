// Extracts the job settings that are needed to list a dataset.

import { badSampleLimitOf } from '@thaw/common/data/bad-sample-limit.ts';
import { actualSize } from '@thaw/common/data/size-factor.ts';
import { resolveSplit } from '@thaw/job/resolve.ts';
import { hasClips } from '@thaw/job/rules/input-rules.ts';
import type { RuleText } from '@thaw/job/rules/rule.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import type { DataSpec } from './list-samples.ts';

export const boundedSplits: RuleText = {
  name: 'bounded-splits',
  when: 'Thaw splits a video dataset without given fractions, folds or `repeat`',
  sets: 'at most 10,000 validation and 10,000 test clips',
  why: 'They measure an accuracy to half a point, and the rest can train.',
};

export function dataSpecOf({ task, data, repeat }: Pick<JobSpec, 'task' | 'data' | 'repeat'>): DataSpec {
  const { source, columns, encoding, ignore, split } = data;
  const { maxBadSamples, badSampleFloor } = badSampleLimitOf(data);
  // A recurring job's split must not depend on the size of its dataset.
  const isAutomatic =
    !repeat && [split.train, split.validation, split.test, split.fold].every((one) => one === undefined);
  return {
    source,
    columns,
    encoding,
    ignore,
    format: formatOf(data),
    split: resolveSplit(split, repeat),
    ...(split.train !== undefined && { splitsAgain: true }),
    ...(isAutomatic && hasClips({ task }) && { heldOutMax: actualSize(10_000) }),
    ...(task === 'videoClassification' && { hasHeadSearch: true }),
    labels: objectiveOf(task).labels,
    of: modalityOf(task),
    missingMax: maxBadSamples,
    ...(badSampleFloor !== undefined && { badSampleFloor }),
  };
}

/** Returns the dataset format. Job validation has already rejected unsupported formats. */
function formatOf({ format }: JobSpec['data']): DataSpec['format'] {
  if (format === 'jsonl') return 'csv';
  return format === 'kinetics' ? undefined : format;
}
