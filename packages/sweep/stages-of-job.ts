// Derives a trial's stages from its job file alone, for callers without access to the model or dataset.

import { canonicalJson } from '@thaw/common/data/digest.ts';
import { resolveStages, selectionMetric } from '@thaw/job/resolve.ts';
import type { JobFile } from '@thaw/job/schema/job.ts';
import type { JobStages } from './sweep-shape.ts';

/** Assumed number of backbone blocks. Only the presets `ulmfit` and `auto` have stages for more than two. */
const assumedBlocks = 12;

/** The stages of the job. A stage whose length is in steps has an unknown, infinite number of epochs. */
export function stagesOfJob({ spec }: JobFile): JobStages {
  const stages = resolveStages(spec, { blocks: assumedBlocks });
  const { schedule: _schedule, optimizer: _ofStages, ...train } = spec.train;
  const jobKey = canonicalJson([spec.task, spec.model, spec.data, train, spec.retention ?? null]);
  return {
    facts: stages.map((_, stage) => canonicalJson([jobKey, ...stages.slice(0, stage + 1)])),
    epochs: stages.map(({ length }) => (length.kind === 'epochs' ? length.epochs : Number.POSITIVE_INFINITY)),
    metric: selectionMetric(spec, stages),
  };
}
