// Builds a stage's update rule: the optimizer, the regularization and each tensor's factor on the learning rate.

import { clipProbeOf } from '@thaw/graph/head-search/clip-pooling.ts';
import type { WeightRole } from '@thaw/graph/layers/layer.ts';
import { blocksOf } from '@thaw/graph/stages/blocks.ts';
import { linearProbeWeights, standardizationOf } from '@thaw/graph/standardization.ts';
import type { TensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import { linearProbeBiasRate } from '@thaw/job/rules/linear-probe.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import type { UpdateRule } from '../state/update-rule.ts';
import type { JobContext } from './job-context.ts';

export function updateRuleOf(
  { job, graph, source }: JobContext,
  { index, stage }: { readonly index: number; readonly stage: ResolvedStage },
  layout: TensorLayout,
): UpdateRule {
  const specs = new Map(
    graph.layers.flatMap((layer) => layer.weights.map((spec) => [spec.name, { spec, path: layer.path }])),
  );
  const blocks = blocksOf(graph).reverse();
  const distance = (path: string): number => 1 + blocks.findIndex(({ layers }) => layers.includes(path));
  const entries = layout.entries.map(({ name }) => specs.get(name));
  const featureWidth = standardizationOf(graph)?.outputShape.at(-1) ?? 1;
  const biasRate = linearProbeBiasRate(featureWidth) * (clipProbeOf(job.model.head, graph)?.scale ?? 1);
  const layerRate = (path = ''): number =>
    path.startsWith('head/') ? (stage.headRateFactor ?? 1) : stage.layerDecay ** distance(path);
  const [, linearProbeBias] = index === 0 || stage.isFallback ? linearProbeWeights(graph) : [];
  return {
    optimizer: stage.optimizer,
    rateFactors: entries.map((entry) => (entry?.spec.name === linearProbeBias ? biasRate : layerRate(entry?.path))),
    roles: entries.map((entry) => entry?.spec.role as WeightRole),
    l2: job.train.l2,
    l2sp: stage.l2sp,
    pretrained: new Map([...source].filter(([name]) => name.startsWith('backbone/'))),
    clipNorm: job.train.gradientClip?.norm ?? stage.clipNorm ?? null,
    emaDecay: stage.emaDecay,
    stage: { index, name: stage.name },
  };
}
