// Formats the runs of the monitoring benchmark.

import type { MonitoringResult } from '../../../bench/large-video/monitoring.ts';
import { tableOf } from '../markdown-table.ts';
import { seconds } from './cells.ts';

const names = ['elastic', 'bucket', 'decoding', 'gpu', 'time-left-gpu', 'time-left-cpu', 'alerts'];

export function monitoringTable(results: readonly MonitoringResult[]): string {
  const rows = results
    .toSorted((a, b) => names.indexOf(a.name) - names.indexOf(b.name))
    .map((run) => [run.name, seconds(run.seconds), finding(run), run.passed ? 'met' : '**missed**']);
  return tableOf(['case', 'whole job', 'result', 'target'], rows);
}

function finding(run: MonitoringResult): string {
  switch (run.kind) {
    case 'screen':
      return `${run.faults.length} empty panels or falls in progress; states: ${run.states.join(', ')}`;
    case 'doubling':
      return `bottleneck: ${run.bottleneck}; gain: ${seconds(run.advisedSeconds)} advised, ${seconds(run.measuredSeconds)} measured`;
    case 'timeLeft': {
      const worst = `${seconds(run.worst.shown)} shown with ${seconds(run.worst.truth)} left`;
      return `${run.secondsChecked - run.secondsMissed} of ${run.secondsChecked} estimates within the tolerance; worst: ${worst}`;
    }
    case 'alerts': {
      const fired = (alerts: readonly string[]): string => alerts.map((name) => `\`${name}\``).join(', ') || 'no alert';
      const healthy = `${fired(run.whileHealthy)} in ${seconds(run.healthySeconds)} of extraction`;
      return `${healthy}; ${fired(run.fromOutage)} after ${seconds(run.firedAfterSeconds)} of outage`;
    }
  }
}
