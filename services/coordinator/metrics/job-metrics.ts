// Metrics of the job's progress and of the coordinator's own work, read from its state.

import { callbackCounters, callbackGauges, labeledCallbackGauge } from '@thaw/common/metrics/callback-metrics.ts';
import { epochsOf, totalSteps } from '@thaw/job/job-plan.ts';
import { activities } from '@thaw/results/activities.ts';
import { phases } from '@thaw/results/phase.ts';
import type { Registry } from 'prom-client';
import { dueStages } from '../core/state/accepted-stages.ts';
import type { Coordinator } from '../runtime/coordinator.ts';

export function jobMetrics(registry: Registry, coordinator: Coordinator): void {
  positionMetrics(registry, coordinator);
  checkpointMetrics(registry, coordinator);
  badSampleMetrics(registry, coordinator);
  internalMetrics(registry, coordinator);
}

function positionMetrics(registry: Registry, coordinator: Coordinator): void {
  const gauge = callbackGauges(registry);
  const state = () => coordinator.state;
  const progress = () => coordinator.status().progress;
  gauge('thaw_coordinator_phase', `Job phase: ${phases.map((name, i) => `${i} ${name}`).join(', ')}.`, () =>
    phases.indexOf(state().phase),
  );
  labeledCallbackGauge(registry, {
    name: 'thaw_coordinator_preprocessing_pods',
    help: 'Preprocessing pods that are wanted, and that are working. Absent in a job without them.',
    labelNames: ['state'],
    read: () => {
      const { preprocessing } = coordinator.status();
      const pods = preprocessing ? { wanted: preprocessing.podsWanted, working: preprocessing.podsWorking } : {};
      return Object.entries(pods).map(([state, count]) => [{ state }, count]);
    },
  });
  gauge('thaw_coordinator_stage', 'Index of the stage, from 0.', () => state().cursor.stage);
  labeledCallbackGauge(registry, {
    name: 'thaw_coordinator_stage_info',
    help: '1 for the stage that is being trained, by name. Absent before and after training.',
    labelNames: ['stage'],
    read: () => {
      const stage = state().stages.at(-1);
      return stage && stage.endedAt === null ? [[{ stage: state().plan.stages[stage.stage]?.name ?? '' }, 1]] : [];
    },
  });
  gauge('thaw_coordinator_stages', 'Number of stages.', () => dueStages(state()).length);
  gauge('thaw_coordinator_stages_reused', 'Stages reused from the stage cache.', () => {
    return state().stages.filter(({ reused }) => reused !== null).length;
  });
  gauge('thaw_coordinator_epoch', 'Job-global epoch, from 0.', () => state().cursor.epoch);
  gauge('thaw_coordinator_stage_epochs_max', 'Maximum number of epochs of the current stage.', () => {
    const { plan, cursor } = state();
    const stage = plan.stages[cursor.stage];
    return stage ? epochsOf(stage) : 0;
  });
  gauge('thaw_coordinator_step', 'Latest step reported by any trainer.', () => Number(progress()?.step ?? 0));
  gauge('thaw_coordinator_steps_max', 'Maximum number of steps of the job.', () =>
    totalSteps({ stages: dueStages(state()) }),
  );
  gauge(
    'thaw_coordinator_features_ratio',
    'Progress of feature extraction by the frozen layers, 0..1; 1 between passes.',
    () => {
      const { operation, action = '', samplesDone = 0, samplesPlanned = 0 } = progress()?.outlook ?? {};
      const isInPass = action === 'extracted' || (action === 'preprocessed' && state().phase === 'Training');
      if (isInPass && operation !== 'Searching') return samplesDone / Math.max(1, samplesPlanned);
      return Number(state().isPassOver === true || (progress()?.step ?? 0) > 0);
    },
  );
  labeledCallbackGauge(registry, {
    name: 'thaw_coordinator_activity_seconds',
    help: `The job's wall time so far, by activity: ${activities.join(', ')}.`,
    labelNames: ['activity'],
    read: () => Object.entries(state().activitySeconds ?? {}).map(([activity, seconds]) => [{ activity }, seconds]),
  });
  labeledCallbackGauge(registry, {
    name: 'thaw_coordinator_failure',
    help: '1 once the job has failed, by error code.',
    labelNames: ['code'],
    read: () => (state().failure ? [[{ code: state().failure?.code ?? '' }, 1]] : []),
  });
}

function checkpointMetrics(registry: Registry, coordinator: Coordinator): void {
  const gauge = callbackGauges(registry);
  const counter = callbackCounters(registry);
  const state = () => coordinator.state;
  gauge('thaw_coordinator_restore_point_step', 'Step of the latest checkpoint; 0 without a checkpoint.', () => {
    return state().restorePoints[0]?.step ?? 0;
  });
  gauge('thaw_coordinator_resumes', 'Number of times the job was resumed.', () => state().resumed.times);
  gauge('thaw_coordinator_steps_redone', 'Steps that were repeated after restoring a checkpoint.', () => {
    return state().resumed.stepsRedone;
  });
  counter('thaw_coordinator_snapshots_stored_total', 'Checkpoints saved by this process.', () => {
    return coordinator.checkpointsStored;
  });
  gauge(
    'thaw_coordinator_snapshot_age_seconds',
    'For how long the job has had unsaved steps. Absent unless the job is training or evaluating.',
    () => (['Training', 'Evaluating', 'Storing'].includes(state().phase) ? coordinator.checkpointAgeSeconds : null),
  );
  gauge(
    'thaw_coordinator_snapshot_interval_seconds',
    'Configured checkpoint interval.',
    () => state().plan.snapshotSeconds,
  );
}

function badSampleMetrics(registry: Registry, coordinator: Coordinator): void {
  const labelNames = ['set'] as const;
  labeledCallbackGauge(registry, {
    name: 'thaw_coordinator_bad_samples',
    help: 'Unreadable samples found so far, by split.',
    labelNames,
    read: () => Object.entries(coordinator.state.badSamples.counts).map(([set, count]) => [{ set }, count]),
  });
  callbackGauges(registry)(
    'thaw_coordinator_missing_samples',
    'Samples listed in the dataset whose files are missing.',
    () => {
      return coordinator.state.plan.missingSamples ?? 0;
    },
  );
  labeledCallbackGauge(registry, {
    name: 'thaw_coordinator_samples',
    help: 'Number of samples, by split.',
    labelNames,
    read: () => Object.entries(coordinator.state.plan.samples).map(([set, count]) => [{ set }, count]),
  });
}

/** Metrics of the coordinator's internals. */
function internalMetrics(registry: Registry, coordinator: Coordinator): void {
  const gauge = callbackGauges(registry);
  const counter = callbackCounters(registry);
  gauge('thaw_coordinator_term', 'Leadership term of this coordinator.', () => coordinator.state.term);
  gauge('thaw_coordinator_inbox_depth', 'Events waiting to be processed.', () => coordinator.inboxDepth);
  gauge('thaw_coordinator_outbox_depth', 'Events waiting to be published.', () => coordinator.state.outbox.length);
  counter('thaw_coordinator_directives_resent_total', 'Directives resent because they were not acknowledged.', () => {
    return coordinator.directivesResent;
  });
  counter('thaw_coordinator_state_writes_total', "Writes of the job's state, renewals included.", () => {
    return coordinator.stateWrites;
  });
  counter('thaw_coordinator_state_write_seconds_total', "Seconds that writes of the job's state took.", () => {
    return coordinator.stateWriteSeconds;
  });
}
