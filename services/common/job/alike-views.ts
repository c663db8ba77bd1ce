// Views of a training sample that chance has made alike. A sample that is only flipped has two, however many views a job has: each of
// them is read, computed and kept once.

import { viewStream } from '../data/epoch-order.ts';
import type { FewOutcomes } from '../modalities/modality.ts';
import { modalityOf } from '../tasks.ts';
import type { ResolvedJob } from './resolved-job.ts';

interface VariedJob extends Pick<ResolvedJob, 'task'> {
  readonly data: Pick<ResolvedJob['data'], 'augment' | 'views'>;
  readonly train: Pick<ResolvedJob['train'], 'seed'>;
}

export interface AlikeViews {
  /** What comes out of a sample's view, as a small number. */
  outcomeOf(id: string, view: number): number;
  /** The sample's first view that comes out so. There has to be one. */
  firstWith(id: string, outcome: number): number;
}

/** Null where nearly all views differ. */
export function alikeViews({ train, ...job }: VariedJob): AlikeViews | null {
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

/** How many views of a sample may differ. */
export function differentViews(job: Omit<VariedJob, 'train'>): number {
  const { views } = job.data;
  return Math.min(views, outcomesOf(job)?.count ?? views);
}

function outcomesOf({ task, data }: Omit<VariedJob, 'train'>): FewOutcomes | null {
  return modalityOf(task).fewOutcomes?.(data.augment) ?? null;
}
