// The training step of CPU jobs. Gradients are written to the collective's buffers, and the optimizer updates the
// TrainState in place.

import { statisticsNames } from '@thaw/graph/stages/batch-statistics.ts';
import { packMetrics } from '@thaw/tasks/evaluation/step-metrics.ts';
import { cpuAccumulator } from '../accumulation/cpu-accumulator.ts';
import type { ShardContribution } from '../collective/collective.ts';
import { cpuReplica, type ReplicaMemory } from '../rounds/cpu-replica.ts';
import {
  pooledMoments,
  type StatisticsRule,
  shardStatistics,
  updateRunningStatistics,
} from '../state/batch-statistics.ts';
import { snapshotOf, stateDigest, valuesOf } from '../state/train-state.ts';
import { applyUpdate } from '../state/update-rule.ts';
import { averagesOf } from '../state/weight-averages.ts';
import { emptyShard, type StepOptions, type TrainingStep } from './training-step.ts';

export function cpuStep(options: StepOptions): TrainingStep<ShardContribution> {
  const { model, program, state, rule, statistics } = options;
  const { layout } = program;
  const running = statistics.layout;
  const names = [...layout.entries.map(({ name }) => name), ...statisticsNames(running)];
  const statisticsRule = (): StatisticsRule => ({
    ...statistics,
    reference: valuesOf(state, statisticsNames(running)),
  });
  const apply: TrainingStep['apply'] = (reduced, learningRate) => {
    const applied = applyUpdate(state, layout, { rule, reduced, learningRate });
    if (running.length > 0) {
      const pooled = pooledMoments(statisticsRule(), reduced.statistics, reduced.count);
      updateRunningStatistics(state, running, { pooled, set: false });
    }
    model.writeWeights(valuesOf(state, names));
    return applied;
  };
  let memory: ReplicaMemory | null = null;
  return {
    backward({ shard, batch, count }, buffer) {
      if (count === 0) return emptyShard(shard, running.length);
      const { gradient, loss, metrics, moments } = program.gradients(batch, buffer());
      const measured = shardStatistics(statisticsRule(), moments, count);
      // Keras' rule: the sum of weighted gradients over the number of samples, whatever their weights.
      return { shard, gradient, count, weight: count, loss, statistics: packMetrics(metrics, measured) };
    },
    collect: (_step, shards) => ({ shards }),
    apply,
    beginRound(round) {
      memory ??= { local: new Map(), words: new Int32Array(layout.length) };
      return cpuReplica(options, round, memory);
    },
    beginAccumulation: () => cpuAccumulator(options, apply),
    digest: () => stateDigest(state),
    snapshot: () => snapshotOf(state),
    useAverages: () => model.writeWeights(averagesOf(state)),
    syncState: () => undefined,
    release() {
      memory = null;
    },
  };
}
