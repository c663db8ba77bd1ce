// The micro-batch size and the number of shards. They depend on the job file and the dataset, never on the trainers (ADR 28).

import { objectiveOf } from '@thaw/tasks/tasks.ts';
import type { StageFacts } from '../job-facts.ts';
import { trainSizeOf } from '../job-facts.ts';
import { baseShards } from '../schema/data.ts';
import type { JobSpec } from '../schema/job.ts';
import { fineTuningBatch, hasFineTuningStage } from './fine-tuning-stage.ts';
import { probeWidthOf } from './linear-probe.ts';
import type { Rule, RuleContext } from './rule.ts';
import { applyRules } from './rule.ts';
import { defaultMicroBatch } from './stage-draft.ts';
import { videoShards } from './video-shards.ts';

export interface Batch {
  readonly microBatch: number;
  readonly shards: number;
}

export interface BatchFacts extends RuleContext, StageFacts {
  readonly spec: JobSpec;
}

/** The shards double at each of these numbers of training samples, so the batch size grows with their square root. */
const doublingSamples = [20_000, 80_000, 320_000];

export function batchOf(facts: BatchFacts): Batch {
  const { train, data } = facts.spec;
  return applyRules(batchRules, { microBatch: train.microBatch ?? defaultMicroBatch, shards: baseShards(data) }, facts);
}

export const batchRules: readonly Rule<Batch, BatchFacts>[] = [
  {
    name: 'large-samples',
    when: 'dense prediction, language models and video models',
    sets: `a micro-batch below ${defaultMicroBatch}`,
    why: 'Their activations take more memory.',
    apply(batch, { spec, microBatchMax = defaultMicroBatch }) {
      const { grid, predictions } = objectiveOf(spec.task);
      const ofTask = grid?.microBatch ?? (predictions.isGenerative ? 2 : defaultMicroBatch);
      return { ...batch, microBatch: spec.train.microBatch ?? Math.min(ofTask, microBatchMax) };
    },
  },
  {
    name: 'small-dataset',
    when: 'a preset for classification, regression or NER',
    sets: 'a micro-batch that gives an epoch 10 steps, or 100 with `fine-tuning-stage`',
    why: 'Early stopping needs progress in every epoch.',
    apply(batch, facts) {
      const { spec, labels } = facts;
      if (!labels || !objectiveOf(spec.task).linearProbe || spec.train.schedule?.stages || spec.train.microBatch)
        return batch;
      const isFineTuned = hasFineTuningStage(spec, trainSizeOf(labels)) && probeWidthOf(spec, facts) !== undefined;
      const { epochSteps, microBatchMin } = isFineTuned ? fineTuningBatch : { epochSteps: 10, microBatchMin: 2 };
      const fitted = Math.floor(trainSizeOf(labels) / (batch.shards * epochSteps));
      return { ...batch, microBatch: Math.min(batch.microBatch, Math.max(microBatchMin, fitted)) };
    },
  },
  {
    name: 'more-shards',
    when: '20,000, 80,000 or 320,000 training samples, except for dense prediction, a head with `flatten`, and language models without adapters',
    sets: '16, 32 or 64 shards',
    why: 'Each GPU needs a shard.',
    yieldsTo: ['train.ema'],
    apply(batch, { spec, labels }) {
      if (!labels || spec.data.shards !== undefined || !suitsMoreShards(spec)) return batch;
      // Micro-batches never shrink in return, because each costs the host a fixed time: one GPU must not get slower.
      return {
        ...batch,
        shards: batch.shards * 2 ** doublingSamples.filter((samples) => trainSizeOf(labels) >= samples).length,
      };
    },
  },
  videoShards,
];

/**
 * Dense prediction has its own schedules. Heads and language models take no local steps by default, so a trainer holds a
 * gradient for each of its shards, which must be small.
 */
function suitsMoreShards({ task, model }: JobSpec): boolean {
  const { grid, predictions } = objectiveOf(task);
  if (predictions.isGenerative) return model.adapters !== undefined;
  return !grid && !model.head?.some((layer) => layer.flatten);
}
