// The operator's Prometheus metrics: the state of every job, even after its pods are gone, and API server requests. A
// job's namespace is in `finetunejob_namespace`, because Prometheus sets `namespace` to the operator's.

import { conditionOf, type FineTuneJob, type WithConditions } from '@thaw/cluster/fine-tune-job.ts';
import type { FineTuneSweep } from '@thaw/cluster/fine-tune-sweep.ts';
import { callbackCounters, labeledCallbackGauge } from '@thaw/common/metrics/callback-metrics.ts';
import { trialName } from '@thaw/sweep/parse-sweep.ts';
import type { Registry } from 'prom-client';

export interface MetricSources {
  jobs(): ReadonlyMap<string, FineTuneJob>;
  sweeps(): ReadonlyMap<string, FineTuneSweep>;
  /** Number of requests to the API server since the start. */
  requests(): number;
}

/** States of a job that should have no coordinator. */
const stoppedStates = ['Queued', 'Suspended', 'Suspending', 'Paused'];
/** States of a started job whose coordinator is not responding. */
const absentStates = ['Unreachable', 'Pending', 'Preparing'];
const jobLabels = ['finetunejob', 'finetunejob_namespace'] as const;

const sweepLabels = ['finetunesweep', 'finetunesweep_namespace'] as const;

export function operatorMetrics(registry: Registry, { jobs: all, sweeps, requests }: MetricSources): void {
  // A recurring job mirrors its active run, which is already counted.
  const jobs = (): FineTuneJob[] => [...all().values()].filter(({ status }) => !status?.repeat?.isUnderWay);
  labeledCallbackGauge<string>(registry, {
    name: 'thaw_operator_jobs',
    help: 'FineTuneJobs by the state that kubectl get shows.',
    labelNames: ['state'],
    read() {
      const counts = new Map<string, number>();
      for (const job of jobs()) counts.set(stateOf(job), (counts.get(stateOf(job)) ?? 0) + 1);
      return [...counts].map(([state, count]) => [{ state }, count]);
    },
  });
  labeledCallbackGauge<string>(registry, {
    name: 'thaw_operator_job_info',
    help: '1 for each FineTuneJob, with its state and the reason why it failed or is not running.',
    labelNames: [...jobLabels, 'state', 'reason'],
    read: () => perObject('finetunejob', jobs(), (job) => [[{ state: stateOf(job), reason: reasonOf(job) }, 1]]),
  });
  labeledCallbackGauge<string>(registry, {
    name: 'thaw_operator_job_result',
    help: 'Test metrics of a completed job, such as accuracy. Exported for as long as the FineTuneJob exists.',
    labelNames: [...jobLabels, 'metric'],
    read: () =>
      perObject('finetunejob', jobs(), ({ status }) =>
        Object.entries(status?.result?.metrics ?? {}).map(([metric, value]) => [{ metric }, Number(value)]),
      ),
  });
  labeledCallbackGauge<string>(registry, {
    name: 'thaw_operator_coordinator_up',
    help: '1 if the coordinator of a started, unfinished job is responding, otherwise 0.',
    labelNames: jobLabels,
    read: () =>
      perObject('finetunejob', jobs(), (job) => {
        const { status, spec } = job;
        if (!status?.startTime || status.completionTime || spec.suspend || stoppedStates.includes(stateOf(job)))
          return [];
        return [[{}, absentStates.includes(stateOf(job)) ? 0 : 1]];
      }),
  });
  callbackCounters(registry)('thaw_operator_requests_total', 'Requests to the API server.', requests);
  sweepMetrics(registry, sweeps);
}

function stateOf({ status }: FineTuneJob): string {
  return status?.state ?? 'Pending';
}

function reasonOf(job: FineTuneJob): string {
  const failed = conditionOf(job, 'Failed');
  return (failed?.status === 'True' ? failed : conditionOf(job, 'Running'))?.reason ?? '';
}

/** Prometheus metrics for sweeps: their progress and their trials' validation metrics. */
export function sweepMetrics(registry: Registry, sweeps: () => ReadonlyMap<string, FineTuneSweep>): void {
  labeledCallbackGauge<string>(registry, {
    name: 'thaw_operator_sweep_info',
    help: '1 for each FineTuneSweep, with its state and the reason why it failed or no trial is training.',
    labelNames: [...sweepLabels, 'state', 'reason'],
    read: () =>
      perObject('finetunesweep', sweeps().values(), ({ status }) => [
        [{ state: status?.state ?? 'Pending', reason: status?.reason ?? '' }, 1],
      ]),
  });
  labeledCallbackGauge<string>(registry, {
    name: 'thaw_operator_sweep_trials',
    help: 'Started trials of a sweep, by state: running, paused, trained, failed or impossible.',
    labelNames: [...sweepLabels, 'state'],
    read: () =>
      perObject('finetunesweep', sweeps().values(), ({ status }) =>
        (['running', 'paused', 'trained', 'failed', 'impossible'] as const).map((state) => {
          return [{ state }, status?.trials.filter((trial) => trial.state === state).length ?? 0];
        }),
      ),
  });
  labeledCallbackGauge<string>(registry, {
    name: 'thaw_operator_trial_result',
    help: "Validation metric at a trial's last comparison, labeled with its hyperparameters.",
    labelNames: [...sweepLabels, 'finetunejob', 'settings'],
    read: () =>
      perObject('finetunesweep', sweeps().values(), (sweep) =>
        (sweep.status?.trials ?? []).flatMap(({ number, settings, standings }) => {
          const last = standings.at(-1);
          return last ? [[{ finetunejob: trialName(sweep, number), settings }, last.value] as const] : [];
        }),
      ),
  });
}

type Series = readonly [labels: Readonly<Record<string, string>>, value: number];

/** Reads the series of each job or sweep, and labels them with its name and namespace. */
function perObject<T extends WithConditions>(kind: string, objects: Iterable<T>, read: (object: T) => Series[]) {
  return [...objects].flatMap((object) => {
    const identity = { [kind]: object.metadata.name, [`${kind}_namespace`]: object.metadata.namespace };
    return read(object).map(([labels, value]): Series => [{ ...identity, ...labels }, value]);
  });
}
