// Prometheus metrics for sweeps: their progress and their trials' validation metrics.

import type { FineTuneSweep } from '@thaw/cluster/fine-tune-sweep.ts';
import { labeledCallbackGauge } from '@thaw/common/metrics/callback-metrics.ts';
import { trialName } from '@thaw/sweep/parse-sweep.ts';
import type { Registry } from 'prom-client';

const sweepLabels = ['finetunesweep', 'finetunesweep_namespace'] as const;

export function sweepMetrics(registry: Registry, sweeps: () => ReadonlyMap<string, FineTuneSweep>): void {
  labeledCallbackGauge(registry, {
    name: 'thaw_operator_sweep_info',
    help: '1 for each FineTuneSweep, with its state and the reason why it failed or no trial is training.',
    labelNames: [...sweepLabels, 'state', 'reason'],
    read: () =>
      labeledMetric(({ status }) => [[{ state: status?.state ?? 'Pending', reason: status?.reason ?? '' }, 1]]),
  });
  labeledCallbackGauge(registry, {
    name: 'thaw_operator_sweep_trials',
    help: 'Started trials of a sweep, by state: running, paused, trained, failed or impossible.',
    labelNames: [...sweepLabels, 'state'],
    read: () =>
      labeledMetric(({ status }) =>
        (['running', 'paused', 'trained', 'failed', 'impossible'] as const).map((state) => {
          return [{ state }, status?.trials.filter((trial) => trial.state === state).length ?? 0];
        }),
      ),
  });
  labeledCallbackGauge(registry, {
    name: 'thaw_operator_trial_result',
    help: "Validation metric at a trial's last comparison, labeled with its hyperparameters.",
    labelNames: [...sweepLabels, 'finetunejob', 'settings'],
    read: () =>
      labeledMetric((sweep) =>
        (sweep.status?.trials ?? []).flatMap(({ number, settings, standings }) => {
          const last = standings.at(-1);
          return last ? [[{ finetunejob: trialName(sweep, number), settings }, last.value] as const] : [];
        }),
      ),
  });

  function labeledMetric<Labels extends Readonly<Record<string, string>>>(
    read: (sweep: FineTuneSweep) => readonly (readonly [Labels, number])[],
  ) {
    return [...sweeps().values()].flatMap((sweep) => {
      const { name, namespace } = sweep.metadata;
      const sweepLabelValues = { finetunesweep: name, finetunesweep_namespace: namespace };
      return read(sweep).map(([labels, value]) => [{ ...sweepLabelValues, ...labels }, value] as const);
    });
  }
}
