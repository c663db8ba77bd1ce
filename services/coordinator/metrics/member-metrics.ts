// Membership metrics: trainer counts, shard assignment and trainer exits.

import {
  callbackCounters,
  callbackGauges,
  labeledCallbackCounter,
  labeledCallbackGauge,
} from '@thaw/common/metrics/callback-metrics.ts';
import { slowExchangeRemedy } from '@thaw/results/advice-text.ts';
import type { Registry } from 'prom-client';
import { wantedNow } from '../core/membership/choose-members.ts';
import type { Coordinator } from '../runtime/coordinator.ts';

export function memberMetrics(registry: Registry, coordinator: Coordinator): void {
  const gauge = callbackGauges(registry);
  const state = () => coordinator.state;
  gauge('thaw_coordinator_generation', 'Number of the current trainer group.', () => state().generation?.number ?? 0);
  gauge('thaw_coordinator_trainers_ready', 'Trainers that passed the determinism check.', () => {
    return state().members.filter(({ ready }) => ready).length;
  });
  gauge('thaw_coordinator_trainers_wanted', 'Desired number of trainers.', () => wantedNow(state()));
  gauge('thaw_coordinator_trainers_min', 'Minimum number of trainers needed to train.', () => state().plan.trainersMin);
  labeledCallbackGauge(registry, {
    name: 'thaw_coordinator_trainer_shards',
    help: 'Number of data shards assigned to each trainer. Absent during the extraction pass.',
    labelNames: ['trainer'],
    read: () => {
      if (state().directive?.work.kind === 'pass') return [];
      const { members, shardOwners } = state().generation ?? { members: [], shardOwners: [] };
      return members.map(({ name }, i) => [{ trainer: name }, shardOwners.filter((owner) => owner === i).length]);
    },
  });
  labeledCallbackGauge(registry, {
    name: 'thaw_coordinator_slow_exchange_ratio',
    help: "The exchange's share of a step, with the remedy. Absent unless the exchange takes most of a step.",
    labelNames: ['stage', 'remedy'],
    read: () => {
      const { slowExchange: slow } = coordinator.status();
      return slow ? [[{ stage: slow.stage, remedy: slowExchangeRemedy(slow) }, slow.share]] : [];
    },
  });
  gauge(
    'thaw_coordinator_trainers_idle',
    'Ready trainers that wait, because the current stage is faster without them.',
    () => coordinator.status().idle?.trainers ?? 0,
  );
  callbackCounters(registry)('thaw_coordinator_trainers_lost_total', 'Trainers that were lost without notice.', () =>
    coordinator.departures.reduce((sum, { how, count }) => sum + (how === 'lost' ? count : 0), 0),
  );
  labeledCallbackCounter(registry, {
    name: 'thaw_coordinator_trainers_gone_total',
    help: 'Trainers that were lost, left gracefully or were refused, by reason (a description or an error code).',
    labelNames: ['trainer', 'how', 'reason'],
    read: () => coordinator.departures.map(({ count, ...labels }) => [labels, count]),
  });
  labeledCallbackGauge(registry, {
    name: 'thaw_coordinator_engine_info',
    help: 'Always 1. The labels identify the engine and device of all trainers.',
    labelNames: ['engine', 'version', 'device'],
    read: () => {
      const { engineClass } = state().engine ?? {};
      if (!engineClass) return [];
      const { engine, version, device } = engineClass;
      return [[{ engine, version, device }, 1]];
    },
  });
}
