// Warns about stages whose learning rate is likely to destroy pretrained features.

import { shortText } from '@thaw/common/text/number-text.ts';
import { adapterLayers } from '@thaw/graph/adapters/adapters.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { stageRateMax } from '@thaw/job/rules/large-dataset.ts';
import { fineTuningRate } from '@thaw/job/rules/preset-stages.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import type { PreparedStage } from './prepared-job.ts';

export function isTransformer({ layers }: Graph): boolean {
  return layers.some(({ kind }) => kind === 'Attention' || kind === 'WindowAttention');
}

/**
 * Only adaptive optimizers are checked, because their step size does not depend on the gradient's scale. Convolutional
 * models tolerate a wider range, so they are checked only if a stage has fallen back to the rate meant for a new head.
 */
export function learningRateWarnings(spec: JobSpec, graph: Graph, stages: readonly PreparedStage[]): string[] {
  if (spec.model.weights?.none) return [];
  const usual = fineTuningRate(isTransformer(graph));
  const listed = spec.train.schedule?.stages;
  const adapters = new Set(graph.adapters?.flatMap(adapterLayers));
  return stages.flatMap(({ stage: { name, optimizer, learningRate, layerDecay }, layers }, index) => {
    const isAdaptive = optimizer.kind !== 'sgd' && optimizer.kind !== 'momentum';
    const isChosen = !listed || (spec.train.optimizer ?? listed[index]?.learningRate);
    const isChecked = isAdaptive && (isTransformer(graph) || !isChosen);
    const unfreezes = layers.some((path) => path.startsWith('backbone/') && !adapters.has(path));
    if (!isChecked || !unfreezes || learningRate * layerDecay < 10 * usual) return [];
    return [
      `stage "${name}" trains pretrained layers with ${optimizer.kind} at a learning rate of ` +
        `${shortText(learningRate)}, which can destroy their features; try ${shortText(usual)} with a warmup`,
    ];
  });
}

/** A default rate is lowered for default local steps, but one that the job file sets is not. */
export function localRateWarnings(spec: JobSpec, { data, stages }: ResolvedJob): string[] {
  const { train } = spec;
  return stages.flatMap((stage, index) => {
    const { name, optimizer, learningRate, localSteps } = stage;
    const rateMax = stageRateMax(stage, data.shards);
    const isDefault = localSteps && (train.localSteps ?? train.schedule?.stages?.[index]?.localSteps) === undefined;
    if (!isDefault || optimizer.kind === 'sgd' || optimizer.kind === 'momentum' || learningRate <= rateMax) return [];
    return [
      `stage "${name}" takes ${localSteps} local steps on ${data.shards} shards, for which its learning rate of ` +
        `${shortText(learningRate)} is high; try ${shortText(rateMax)}, or set train.localSteps: 1`,
    ];
  });
}
