// Builds refs to augmented views of training samples. Views with identical random outcomes share a ref, so they are
// cached once.

import { plainView, viewOf } from '@thaw/common/data/epoch-order.ts';
import { duplicateViews } from '@thaw/job/duplicate-views.ts';
import type { SampleRef } from '../cache/level.ts';
import type { JobContext } from './job-context.ts';

type Data = Pick<JobContext, 'job' | 'manifest'>;

/** Returns a function that builds the refs of training samples in a view. */
export function trainRefs({ job, manifest }: Data): (rows: Uint32Array, view: number) => SampleRef[] {
  const { ids } = manifest.sets.train;
  const duplicates = duplicateViews(job);
  const first = (id: string, view: number): number =>
    duplicates && view !== plainView ? duplicates.firstWith(id, duplicates.outcomeOf(id, view)) : view;
  return (rows, view) =>
    Array.from(rows, (index) => ({ set: 'train', index, view: first(ids.at(index) as string, view) }));
}

/** Returns a filter to call with each view in turn. It keeps the samples whose augmentation outcome is new. */
export function rowsNewIn({ job, manifest }: Data): (rows: Uint32Array, view: number) => Uint32Array {
  const { ids } = manifest.sets.train;
  const duplicates = duplicateViews(job);
  if (!duplicates) return (rows) => rows;
  /** For each sample, a bit mask of the outcomes seen so far. */
  const seenOutcomes = new Uint8Array(ids.length);
  return (rows, view) =>
    rows.filter((row) => {
      if (view === plainView) return true;
      const bit = 1 << duplicates.outcomeOf(ids.at(row) as string, view);
      const before = seenOutcomes[row] as number;
      seenOutcomes[row] = before | bit;
      return (before & bit) === 0;
    });
}

/** The view of the job's first epoch. */
export function firstView({ stages, data }: Data['job']): number {
  return viewOf(0, stages[0]?.views ?? data.views);
}
