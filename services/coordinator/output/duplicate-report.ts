// Summarizes the near-duplicates that the trainers have found among all samples (ADR 55).

import type { DataManifest, SplitName } from '@thaw/common/data/manifest.ts';
import type { SplitCheck } from '@thaw/results/report.ts';
import { nearDuplicatesIn } from '@thaw/tasks/evaluation/near-duplicates.ts';
import type { JobState } from '../core/state/state.ts';

export function duplicateReport(state: JobState, { sets }: DataManifest, isOfficial = false): SplitCheck | null {
  const { plan, pending, stages, badSamples } = state;
  if (!pending.testSums || plan.lacksSamples) return null;
  const readable = (set: SplitName): number =>
    sets[set].ids.length - (badSamples.counts[set] ?? 0) + (badSamples.recovered?.[set] ?? 0);
  // A stage may validate on a part of the split.
  const validation = Math.max(0, ...stages.map(({ nearDuplicates = 0 }) => nearDuplicates));
  const { count: test, pairs } = nearDuplicatesIn(pending.testSums);
  return {
    compared: { train: readable('train'), validation: isOfficial ? 0 : readable('validation'), test: readable('test') },
    found: { validation, test },
    ...(!isOfficial && { areLeftOut: true }),
    // The samples of an earlier model have no names.
    listed: pairs
      .filter(({ row }) => row >= 0)
      .map(({ sample, row, likeness }) => ({
        set: 'test',
        id: sets.test.ids.at(sample) as string,
        other: { set: 'train', id: sets.train.ids.at(row) as string },
        likeness: Math.round(likeness * 1e4) / 1e4,
      })),
  };
}
