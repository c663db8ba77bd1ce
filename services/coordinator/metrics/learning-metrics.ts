// Training and evaluation metrics: one labeled family for all tasks.

import { callbackGauges, labeledCallbackGauge } from '@thaw/common/metrics/callback-metrics.ts';
import { leakyTest } from '@thaw/results/metric-text.ts';
import type { Registry } from 'prom-client';
import { stageGain } from '../output/stage-gain.ts';
import type { Coordinator } from '../runtime/coordinator.ts';

export function learningMetrics(registry: Registry, coordinator: Coordinator): void {
  const labelOf = (set: string): string => (set === 'test' && coordinator.state.test?.leaked ? leakyTest : set);
  labeledCallbackGauge(registry, {
    name: 'thaw_coordinator_metric',
    help: 'Latest value of a metric such as loss or accuracy, by split: train, smoothed (moving average of the training loss), validation, subset (validation within an epoch), test (leaky_test on an official split that leaks) or retention (previous task).',
    labelNames: ['set', 'metric'],
    read: () =>
      Object.entries(coordinator.metrics()).flatMap(([set, values]) =>
        Object.entries(values).map(([metric, value]) => [{ set: labelOf(set), metric }, value] as const),
      ),
  });
  stageMetrics(registry, coordinator);
  const gauge = callbackGauges(registry);
  gauge('thaw_coordinator_learning_rate', 'Learning rate of the last step or epoch. Absent before training.', () => {
    const isKnown = coordinator.metrics().train.loss !== undefined;
    return isKnown ? (coordinator.status().progress?.learningRate ?? null) : null;
  });
}

function stageMetrics(registry: Registry, coordinator: Coordinator): void {
  const labelNames = ['number', 'stage', 'metric', 'outcome'] as const;
  const read = (field: 'value' | 'change') => {
    const { state } = coordinator;
    return state.stages.flatMap((stage) => {
      const gain = stageGain(state, stage);
      if (!gain || gain[field] === null) return [];
      const labels = {
        number: String(stage.stage + 1),
        stage: state.plan.stages[stage.stage]?.name ?? '',
        metric: gain.metric,
        outcome: stage.rolledBack ? 'rolled back' : stage.endedAt === null ? 'training' : 'accepted',
      };
      return [[labels, gain[field]] as const];
    });
  };
  labeledCallbackGauge(registry, {
    name: 'thaw_coordinator_stage_metric',
    help: "Main validation metric at each stage's best epoch. The outcome is training, accepted or rolled back.",
    labelNames,
    read: () => read('value'),
  });
  labeledCallbackGauge(registry, {
    name: 'thaw_coordinator_stage_metric_change',
    help: "Change of each stage's main validation metric against its initial model or the last accepted stage. Absent for the first stage.",
    labelNames,
    read: () => read('change'),
  });
  labeledCallbackGauge(registry, {
    name: 'thaw_coordinator_stage_restarts',
    help: 'Number of times that a stage has started again at a lower learning rate. Absent for stages without a restart.',
    labelNames: ['number', 'stage'],
    read: () =>
      coordinator.state.stages.flatMap(({ stage, restarts }) => {
        const labels = { number: String(stage + 1), stage: coordinator.state.plan.stages[stage]?.name ?? '' };
        return restarts ? [[labels, restarts.length] as const] : [];
      }),
  });
}
