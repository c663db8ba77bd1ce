// Formats the runs of the large-video benchmark.

import type { LargeVideoResult } from '../../../bench/large-video/large-video.ts';
import { tableOf } from '../markdown-table.ts';
import { grouped, seconds, twoDecimals } from './cells.ts';

const names = ['speedup', 'full speed', 'size', 'scaled', 'second job', 'CPUs', 'CPUs with faults'];

export function largeVideoTable(results: readonly LargeVideoResult[]): string {
  const isHeadOnly = ({ name }: LargeVideoResult): boolean => names.includes(name);
  return `${unfrozenTable(results.filter((one) => !isHeadOnly(one)))}\n\n${headTable(results.filter(isHeadOnly))}`;
}

function unfrozenTable(results: readonly LargeVideoResult[]): string {
  const sorted = results.toSorted((a, b) => a.name.localeCompare(b.name) || a.hosts - b.hosts);
  const rows = sorted.map((run) => {
    const alone = run.plannedSeconds && !run.plansLastStage && sorted.find(({ name }) => name === run.name);
    return [
      run.name,
      grouped(run.clips),
      run.hosts,
      run.gpuSlowdown ?? '',
      seconds(run.seconds),
      run.lastStageSeconds ? seconds(run.lastStageSeconds) : '',
      ...[run.busy?.stage, run.busy?.steady].map((share) => (share ? `${Math.round(100 * share)}%` : '')),
      alone ? twoDecimals(alone.seconds / run.seconds) : '',
      run.plannedSeconds
        ? twoDecimals(run.plannedSeconds / (run.plansLastStage ? run.lastStageSeconds : run.seconds))
        : '',
      run.busy ? twoDecimals(run.trainerDecodesPerClip) : '',
    ];
  });
  const header = [
    'unfrozen run',
    'clips',
    'hosts',
    'slowdown',
    'whole job',
    'last stage',
    'GPU busy, last stage',
    'after its first epoch',
  ];
  return tableOf([...header, 'speedup', 'planned / measured', "trainers' decodes per clip"], rows);
}

function headTable(results: readonly LargeVideoResult[]): string {
  const sorted = results.toSorted(
    (a, b) => names.indexOf(a.name) - names.indexOf(b.name) || a.clips - b.clips || a.hosts - b.hosts,
  );
  const rows = sorted.map((run) => {
    const alone =
      run.name === 'speedup' &&
      results.find(({ name, clips, hosts }) => name === run.name && clips === run.clips && hosts === 1);
    return [
      run.name,
      grouped(run.clips),
      run.hosts,
      run.gpuSlowdown ? grouped(run.gpuSlowdown) : '',
      seconds(run.seconds),
      alone ? twoDecimals(alone.seconds / run.seconds) : '',
      run.plannedSeconds ? twoDecimals(run.plannedSeconds / run.seconds) : '',
      run.name === 'full speed' ? seconds(run.headSeconds) : '',
      run.downloadsPerClip.toFixed(3),
      run.decodesPerClip.toFixed(3),
      `${twoDecimals(run.trainerPeakBytes / 1e9)} GB`,
    ];
  });
  const header = [
    'head-only run',
    'clips',
    'hosts',
    'GPU slowdown',
    'whole job',
    'speedup',
    'planned / measured',
    'head stage',
  ];
  return tableOf([...header, 'downloads per clip', 'decodes per clip', "trainer's peak memory"], rows);
}
