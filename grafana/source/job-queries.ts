// Query helpers that restrict metrics to the job selected in a dashboard.

import type { DashboardBuilder } from '@grafana/grafana-foundation-sdk/dashboard';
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

/**
 * Evaluates to 1 while the operator reports one of the states, and is empty outside a cluster. A stat panel keeps
 * showing its last value, and once the job's pods are gone, only the operator can report that the value is stale.
 */
export function inState(...states: readonly string[]): string {
  return `max(thaw_operator_job_info{finetunejob_namespace="$namespace", finetunejob="$job", state=~"${states.join('|')}"})`;
}

export function dashboardOfJob(uid: string, title: string, description: string): DashboardBuilder {
  return dashboard(uid, title, description)
    .withVariable(labelVariable('namespace', 'Namespace', 'label_values(thaw_coordinator_phase, namespace)'))
    .withVariable(
      labelVariable('job', 'Job', 'label_values(thaw_coordinator_phase{namespace="$namespace"}, finetunejob)'),
    );
}
