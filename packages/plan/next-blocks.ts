// Predicts the likely follow-up job, which unfreezes one more block. Its cache boundary is earlier, so it would reread
// all samples unless this job caches those features too. Pure.

import { prefixComputes } from '@thaw/graph/stages/feature-levels.ts';
import { selectionProblem } from '@thaw/graph/stages/select.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { PreparedJob } from './prepared-job.ts';

type Planned = Pick<PreparedJob, 'job' | 'graph'> & {
  readonly stages: readonly Pick<PreparedJob['stages'][number], 'partition'>[];
};

/**
 * Suggests trainable patterns for `trainers.cache.alsoFor`. Returns null if samples are quick to read, the job already
 * sets that field, or a stage has no frozen prefix to cache.
 */
export function nextBlocks({ job, graph, stages }: Planned): readonly string[] | null {
  const { task, trainers } = job;
  const { opensFiles, windows } = modalityOf(task);
  // A backbone that processes long videos in windows stays frozen.
  if (!opensFiles || windows || trainers.cache?.alsoFor || graph.adapters) return null;
  // After a head search, the usual next step is LoRA, which reads the videos anyway.
  if (job.model.search) return null;
  if (!stages.every(({ partition }) => prefixComputes(partition))) return null;
  const unfrozen = job.stages.flatMap(({ select }) =>
    select.map((one) => Number(/^last\((\d+)\)$/.exec(one)?.[1] ?? 0)),
  );
  const next = ['head/**', `last(${Math.max(...unfrozen) + 1})`];
  return selectionProblem(graph, next) === null ? next : null;
}
