// Builds refs to augmented views of training samples. Views with identical random outcomes share a ref, so they are
// cached once.

import { duplicateViews } from '@thaw/common/job/duplicate-views.ts';
import type { SampleRef } from '../../cache/level.ts';
import type { JobContext } from './job-context.ts';

type Data = Pick<JobContext, 'job' | 'manifest'>;

/** Returns a function that builds the refs of training samples in a view. */
export function trainRefs({ job, manifest }: Data): (rows: Uint32Array, view: number) => SampleRef[] {
  const { ids } = manifest.sets.train;
  const alike = duplicateViews(job);
  const first = (id: string, view: number): number => alike?.firstWith(id, alike.outcomeOf(id, view)) ?? view;
  return (rows, view) =>
    Array.from(rows, (index) => ({ set: 'train', index, view: first(ids.at(index) as string, view) }));
}

/** Returns a filter to call with each view in turn. It keeps the samples whose augmentation outcome is new. */
export function rowsNewIn({ job, manifest }: Data): (rows: Uint32Array, view: number) => Uint32Array {
  const { ids } = manifest.sets.train;
  const alike = duplicateViews(job);
  if (!alike) return (rows) => rows;
  /** For each sample, a bit mask of the outcomes seen so far. */
  const given = new Uint8Array(ids.length);
  return (rows, view) =>
    rows.filter((row) => {
      const bit = 1 << alike.outcomeOf(ids.at(row) as string, view);
      const before = given[row] as number;
      given[row] = before | bit;
      return (before & bit) === 0;
    });
}
