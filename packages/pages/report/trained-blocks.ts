// Lists each stage's trainable layers for reports: the job's patterns, with `ranked(n)` resolved to block names.

import { withRanked } from '@thaw/graph/stages/ranked.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import type { Report } from '@thaw/results/report.ts';

/** Counts the stages that were not rolled back. */
export function retainedStageCount({ stages }: Pick<Report, 'stages'>): number {
  return stages.filter(({ rolledBack }) => rolledBack === undefined).length;
}

export function shownSelection(
  job: ResolvedJob,
  { ranking }: Pick<Report, 'ranking'>,
  index: number,
): readonly string[] {
  const stage = job.stages[index];
  if (!stage) return [];
  return ranking
    ? withRanked(
        stage,
        ranking.blocks.map(({ block }) => block),
      ).select
    : stage.select;
}
