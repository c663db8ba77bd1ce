// Formats the runs of the monitoring benchmark.

import type { MonitoringResult } from '../../../bench/large-video/monitoring.ts';
import { type Row, tableOf } from '../markdown-table.ts';
import { seconds } from './cells.ts';

const names = ['elastic', 'bucket', 'decoding', 'gpu', 'time-left-gpu', 'time-left-cpu', 'alerts'];

export function monitoringTable(results: readonly MonitoringResult[]): string {
  const rows = results
    .toSorted((a, b) => names.indexOf(a.name) - names.indexOf(b.name))
    .map((run) => [run.name, ...finding(run), run.passed ? 'met' : '**missed**']);
  return tableOf(['case', 'measurement', 'result', 'compared with', 'target'], rows);
}

function finding(run: MonitoringResult): Row {
  switch (run.kind) {
    case 'screen':
      return ['Empty panels and falls in progress', run.faults.length, `${seconds(run.seconds)} watched`];
    case 'doubling':
      return [
        `Advised gain, with the bottleneck *${run.bottleneck}*`,
        seconds(run.advisedSeconds),
        `${seconds(run.measuredSeconds)} measured`,
      ];
    case 'timeLeft':
      return [
        'Estimates within the tolerance',
        run.secondsChecked - run.secondsMissed,
        `${run.secondsChecked} checked`,
      ];
    case 'alerts':
      return ['Alerts during a healthy pass', run.whileHealthy.length, `${seconds(run.healthySeconds)} watched`];
  }
}
