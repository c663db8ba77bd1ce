// Extracts the job settings that are needed to list a dataset.

import { badSampleLimitOf } from '@thaw/common/data/bad-sample-limit.ts';
import { resolveSplit } from '@thaw/job/resolve.ts';
import { optionsOf } from '@thaw/job/rules/option-rules.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import type { DataSpec } from './list-samples.ts';

export function dataSpecOf({
  task,
  data,
  repeat,
  defaults,
}: Pick<JobSpec, 'task' | 'data' | 'repeat' | 'defaults'>): DataSpec {
  const { source, columns, encoding, ignore, split } = data;
  const { maxBadSamples, badSampleFloor } = badSampleLimitOf(data);
  const options = optionsOf({ task, defaults });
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
    ...(!options.groupsDuplicates && { splitsDuplicates: true }),
    ...(!options.groupsBucketDuplicates && { splitsBucketDuplicates: true }),
    ...(!options.keepsClassShares && { poolsClasses: true }),
    ...(isAutomatic && options.heldOutMax && { heldOutMax: options.heldOutMax }),
    ...(!options.readsAnimations && { skipsAnimations: true }),
    ...(options.hasSearchFolds && { hasHeadSearch: true }),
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
