// Checks that a stage's micro-batches are large enough for batch normalization statistics. One sample is an error, and
// a few cause a warning.

import { shardSize } from '@thaw/common/data/shards.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { fitsAnnouncement } from '@thaw/common/wire/frames/announcement.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import type { StageStatistics } from '@thaw/graph/stages/batch-statistics.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { stepsPerEpoch } from '@thaw/schedule/steps.ts';
import { stepMetrics } from '@thaw/tasks/evaluation/step-metrics.ts';

export interface MeasuredStage {
  readonly stage: Pick<ResolvedStage, 'name' | 'batchNorm' | 'microBatch' | 'localSteps'>;
  readonly statistics: StageStatistics;
  /** Number of trainable tensors. They share one size-limited all-reduce message with the statistics. */
  readonly tensors: number;
  readonly shards: number;
  readonly trainSamples: number;
  /** Number of augmented views per training sample. */
  readonly views: number;
}

/** Smallest batch without a warning. Smaller ones work but are noisy; Wu and He (2018) see errors grow below 16. */
const samplesAdvised = 8;

/** Returns warnings. Throws JobInvalid for statistics that cannot be measured. */
export function checkStatistics(measured: MeasuredStage): string[] {
  const { stage, statistics, tensors } = measured;
  const statisticCount = Math.max(statistics.moved.length, statistics.adapted.length);
  if (statisticCount === 0) return [];
  // A round also announces two sums, and a counter for each step.
  const ofRound = stage.localSteps ? 2 + stage.localSteps : 0;
  if (!fitsAnnouncement({ tensors, statistics: stepMetrics.length + ofRound + statisticCount })) {
    throw refused(
      `found ${stage.batchNorm} for ${statisticCount / 2} channels, too many to exchange in one message; expected fewer`,
    );
  }
  if (isOfDenseHead(statistics)) return [];
  const fewest = fewestSamples(measured);
  if (fewest < 2) {
    const fix = stage.batchNorm === 'train' ? 'a larger microBatch, or fewer shards' : 'fewer shards';
    throw refused(
      `found ${stage.batchNorm}, but a shard has batches of one sample, which have no variance; ` +
        `expected at least 2: use ${fix}`,
    );
  }
  if (stage.batchNorm === 'adapt' || fewest >= samplesAdvised) return [];
  return [
    `stage "${stage.name}" normalizes over as few as ${plural(fewest, 'sample')} (batchNorm: train uses each shard's ` +
      `micro-batch); for stable statistics use ${samplesAdvised} or more: raise microBatch, lower data.shards, ` +
      'or keep batchNorm: frozen',
  ];
}

/** Whether only a convolutional head is normalized. Its statistics are taken over all grid cells of each image. */
function isOfDenseHead({ moved: { entries } }: StageStatistics): boolean {
  return (
    entries.length > 0 && entries.every(({ path, valuesPerSample }) => path.startsWith('head/') && valuesPerSample > 1)
  );
}

/** The smallest batch that any nonempty shard normalizes. */
function fewestSamples({ stage, shards, trainSamples, views }: MeasuredStage): number {
  const sizes = Array.from({ length: shards }, (_, shard) => shardSize(trainSamples, shards, shard)).filter(
    (size) => size > 0,
  );
  const steps = stepsPerEpoch(sizes, stage.microBatch);
  const batches = (size: number): [samples: number, batches: number] =>
    stage.batchNorm === 'train' ? [size, steps] : [size * views, Math.ceil((size * views) / blockSize)];
  return Math.min(
    ...sizes.map((size) => {
      const [samples, count] = batches(size);
      return Math.max(1, Math.floor(samples / count));
    }),
  );
}

function refused(what: string): ThawError {
  return new ThawError('JobInvalid', `batchNorm: ${what}`, { data: { field: 'batchNorm' } });
}
