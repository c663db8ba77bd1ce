// What dashboards of one job ask for: only the figures of the job that the reader has chosen.

import type { DashboardBuilder } from '@grafana/grafana-foundation-sdk/dashboard';
import { choice, dashboard } from './panels.ts';

/** Empty on a machine without a cluster, as the label is there. */
const chosen = 'namespace="$namespace", finetunejob="$job"';

/** `more`: further labels, each after a comma. */
export function of(metric: string, more = ''): string {
  return `${metric}{${chosen}${more}}`;
}

export function rate(metric: string, more = ''): string {
  return `rate(${of(metric, more)}[$__rate_interval])`;
}

/**
 * 1 while the operator has the job in one of the states. A single figure shows the last value that it had, and only the
 * operator can say that this no longer holds once the job's pods are gone. It is empty without a cluster.
 */
export function inState(...states: readonly string[]): string {
  return `max(thaw_operator_job_info{finetunejob_namespace="$namespace", finetunejob="$job", state=~"${states.join('|')}"})`;
}

export function dashboardOfJob(uid: string, title: string, description: string): DashboardBuilder {
  return dashboard(uid, title, description)
    .withVariable(choice('namespace', 'Namespace', 'label_values(thaw_coordinator_phase, namespace)'))
    .withVariable(choice('job', 'Job', 'label_values(thaw_coordinator_phase{namespace="$namespace"}, finetunejob)'));
}
