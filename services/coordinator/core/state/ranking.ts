// Ranks blocks for unfreezing by relative gradient norm (Auto-RGN of Lee et al., "Surgical Fine-Tuning Improves
// Adaptation to Distribution Shifts", ICLR 2023). The ranking is measured once, just before the first stage that uses
// it. It is stored in the preceding stage's record, so it is cached with that stage.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { rankedBlocksMax } from '@thaw/graph/stages/ranked.ts';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import type { Ranked__Output } from '@thaw/proto/gen/thaw/v1/Ranked.ts';
import type { RankedBlock, Ranking } from '@thaw/tasks/evaluation/measurements.ts';
import type { JobState } from './state.ts';

/** Sorts blocks by descending ratio. Ties keep the reported order, from output to input. */
export function rankBlocks({ blocks, count }: Ranked__Output): Ranking {
  const measured = blocks.map(
    ({ block, gradient, weights }): RankedBlock => ({
      block,
      gradient,
      weights,
      // A block whose weights are all zero has no relative norm and is unfrozen last.
      ratio: weights === 0 ? 0 : gradient / weights,
    }),
  );
  return { samples: count, blocks: measured.sort((a, b) => b.ratio - a.ratio) };
}

/** Validates a member's norms. Returns the problem, or null if they can be ranked. */
export function normsProblem({ blocks, count }: Ranked__Output): string | null {
  if (blocks.length === 0 || count === 0)
    return `measured ${blocks.length} blocks on ${count} samples; expected at least one of each`;
  if (blocks.length > rankedBlocksMax) {
    return `measured ${blocks.length} blocks; at most ${rankedBlocksMax} are ranked`;
  }
  const bad = blocks.find(
    ({ gradient, weights }) => ![gradient, weights].every((norm) => norm >= 0 && norm < Infinity),
  );
  return bad ? `measured invalid norms for ${bad.block}: ${bad.gradient} and ${bad.weights}` : null;
}

/** Index of the stage after which blocks are ranked; null in jobs that do not ask for it. */
function rankedAfter({ stages }: JobPlan): number | null {
  const first = stages.findIndex(({ ranked }) => ranked !== undefined);
  return first < 0 ? null : first - 1;
}

type Ranked = Pick<JobState, 'plan' | 'stages'>;

/** The unfreezing order, or null until it is measured. */
export function rankingOf({ plan, stages }: Ranked): Ranking | null {
  const after = rankedAfter(plan);
  return after === null ? null : (stages[after]?.ranking ?? null);
}

/** Whether blocks have to be ranked before this stage can start. */
export function needsRanking(state: Ranked, stage: number): boolean {
  return state.plan.stages[stage]?.ranked !== undefined && rankingOf(state) === null;
}

/** Names of all blocks in unfreezing order. Empty until it is measured. */
export function rankedNames(state: Ranked): string[] {
  return (rankingOf(state)?.blocks ?? []).map(({ block }) => block);
}

/** The ranked blocks that a stage trains; null for a stage without `ranked(n)`. */
export function rankedSet(state: Ranked, stage: number): readonly string[] | null {
  const count = state.plan.stages[stage]?.ranked;
  if (count === undefined) return null;
  invariant(rankingOf(state) !== null, 'blocks are ranked before a stage trains them');
  return rankedNames(state).slice(0, count);
}
