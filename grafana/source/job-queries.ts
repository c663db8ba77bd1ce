// Query helpers that restrict metrics to the job selected in a dashboard.

import type { DashboardBuilder, QueryVariableBuilder } from '@grafana/grafana-foundation-sdk/dashboard';
import { dashboard, labelVariable } from './panels.ts';

/** Outside a cluster, both the namespace variable and the namespace label are empty. */
const chosen = 'namespace="$namespace", finetunejob="$job"';

/** Selects a metric of the job. `more` holds extra label matchers, each preceded by a comma. */
export function jobMetric(metric: string, more = ''): string {
  return `${metric}{${chosen}${more}}`;
}

export function rate(metric: string, more = ''): string {
  return `rate(${jobMetric(metric, more)}[$__rate_interval])`;
}

/** Evaluates to 1 while the operator reports one of the states, and is empty outside a cluster. */
export function inState(...states: readonly string[]): string {
  return `max(thaw_operator_job_info{finetunejob_namespace="$namespace", finetunejob="$job", state=~"${states.join('|')}"})`;
}

/**
 * The current series of a metric or, while there is none, the last value of the series that ended last. This bridges a
 * coordinator's restart, and keeps a job's results on the screen after its pods are gone.
 */
export function latest(metric: string): string {
  const series = jobMetric(metric);
  const endedLast = `topk(1, max_over_time(timestamp(${series})[$__range:10s]))`;
  const last = `last_over_time(${series}[$__range])`;
  // The subquery misses a series that lasted for less than its step.
  return `${series} or on () (${last} and ${endedLast}) or on () topk(1, ${last})`;
}

/**
 * Like `latest`, for a metric with several series: those of the coordinator's last scrape. Series that ended earlier,
 * such as those of a deleted job with the same name, are left out.
 */
export function lastScraped(metric: string): string {
  const [series, heartbeat] = [jobMetric(metric), jobMetric('thaw_coordinator_stages')];
  const lastSeen = (selector: string): string => `max_over_time(timestamp(${selector})[$__range:10s])`;
  const isLast = `${lastSeen(series)} == scalar(max(${lastSeen(heartbeat)}))`;
  return `${series} or on () (last_over_time(${series}[$__range]) and (${isLast}))`;
}

export function dashboardOfJob(uid: string, title: string, description: string): DashboardBuilder {
  return dashboard(uid, title, description)
    .withVariable(jobVariable('namespace', 'Namespace', 'namespace', ''))
    .withVariable(jobVariable('job', 'Job', 'finetunejob', 'namespace="$namespace"'));
}

/**
 * Grafana replaces a selected value that leaves the list, so the list includes the jobs that only the operator knows:
 * queued, suspended and ended ones. `label_values` cannot do that, because the operator has its own namespace label.
 */
function jobVariable(name: string, title: string, label: string, matcher: string): QueryVariableBuilder {
  const seen = (series: string): string => `last_over_time(${series}[$__range])`;
  const ofOperator = seen(`thaw_operator_job_info{${matcher && `finetunejob_${matcher}`}}`);
  const jobs = [
    seen(`thaw_coordinator_operation_info{${matcher}}`),
    `label_replace(${ofOperator}, "namespace", "$1", "finetunejob_namespace", "(.*)")`,
  ];
  return labelVariable(name, title, `query_result(max by (${label}) (${jobs.join(' or ')}))`).regex(
    `/${label}="([^"]+)"/`,
  );
}
