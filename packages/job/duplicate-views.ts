// Deduplicates augmented views that happen to be identical. With only a flip, a sample has two distinct views however
// many the job requests, and each is read, computed and cached once.

import { viewStream } from '@thaw/common/data/epoch-order.ts';
import type { FewOutcomes } from '@thaw/tasks/modalities/modality.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { ResolvedJob } from './resolved-job.ts';

interface AugmentedJob extends Pick<ResolvedJob, 'task'> {
  readonly data: Pick<ResolvedJob['data'], 'augment' | 'views'>;
  readonly train: Pick<ResolvedJob['train'], 'seed'>;
}

export interface DuplicateViews {
  /** A small integer that identifies the augmentation outcome of a sample's view. */
  outcomeOf(id: string, view: number): number;
  /** The sample's first view with this outcome, which must exist. */
  firstWith(id: string, outcome: number): number;
}

/** Returns null if nearly all views differ. */
export function duplicateViews({ train, ...job }: AugmentedJob): DuplicateViews | null {
  const outcomes = outcomesOf(job);
  if (!outcomes) return null;
  const outcomeOf = (id: string, view: number): number => outcomes.of(viewStream(train.seed, view, id));
  return {
    outcomeOf,
    firstWith(id, outcome) {
      let view = 0;
      while (outcomeOf(id, view) !== outcome) view++;
      return view;
    },
  };
}

/** Maximum number of distinct views per sample. */
export function distinctViews(job: Omit<AugmentedJob, 'train'>): number {
  const { views } = job.data;
  return Math.min(views, outcomesOf(job)?.count ?? views);
}

function outcomesOf({ task, data }: Omit<AugmentedJob, 'train'>): FewOutcomes | null {
  return modalityOf(task).fewOutcomes?.(data.augment) ?? null;
}
