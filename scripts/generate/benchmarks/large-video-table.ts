// Formats the runs of the large-video benchmark, and the plan of the full-size job.

import type { LargeVideoResult } from '../../../bench/large-video/large-video.ts';
import type { VideoPlanResult } from '../../../bench/large-video/video-plan.ts';
import { tableOf } from '../markdown-table.ts';
import { duration, found, gigabytes, grouped, percent, twoDecimals } from './cells.ts';

export function largeVideoTable(results: readonly LargeVideoResult[]): string {
  const sorted = results.toSorted((a, b) => a.name.localeCompare(b.name) || a.hosts - b.hosts);
  const rows = sorted.map((run) => [
    run.hosts > 1 ? `${run.name}, ${run.hosts} hosts` : run.name,
    grouped(run.clips),
    run.gpuSlowdown ?? '',
    ...[run.busy?.stage, run.busy?.steady].map((share) => (share ? percent(share) : '')),
    run.plannedSeconds
      ? twoDecimals(run.plannedSeconds / (run.plansLastStage ? run.lastStageSeconds : run.seconds))
      : '',
    twoDecimals(run.trainerDecodesPerClip),
  ]);
  const busy = ['GPU busy, last stage', 'after its first epoch'];
  return tableOf(['run', 'clips', 'slowdown', ...busy, 'planned / measured', "trainers' decodes per clip"], rows);
}

export function videoPlanTable(results: readonly VideoPlanResult[]): string {
  const { passSeconds, preprocessing, stages, storedBytes } = found(results, () => true);
  const passOf = (one: VideoPlanResult): number => Math.max(...Object.values(one.passSeconds));
  const [limit] = found(Object.entries(passSeconds), ([, time]) => time === Math.max(...Object.values(passSeconds)));
  const times = (secondsOf: (one: VideoPlanResult) => number): string[] => results.map(secondsOf).map(duration);
  const stageRows = stages.map((stage, index) => [
    `Stage \`${stage.name}\``,
    ...times((one) => Number(one.stages[index]?.seconds) - (index === 0 ? passOf(one) : 0)),
    stage.bottleneck,
    `${gigabytes(stage.input.fetchedBytes)} per epoch`,
  ]);
  return tableOf(
    ['Part', ...results.map(({ gpu, gpus }) => `${gpus} × ${gpu}`), 'Bottleneck on one A100', 'Its workspace traffic'],
    [
      [
        `Preprocessing, without a GPU: ${Math.round(preprocessing?.coreHours ?? 0)} core hours on ${preprocessing?.pods} pods`,
        ...times((one) => one.preprocessing?.seconds ?? 0),
        'decoding',
        `${gigabytes(storedBytes)} written`,
      ],
      ['Feature extraction', ...times(passOf), limit === 'frozenLayers' ? 'frozen layers' : limit, ''],
      ...stageRows,
      ['Startup, test and export', ...times((one) => one.startSeconds + one.endSeconds), '', ''],
      ['**Whole job**', ...times((one) => one.seconds), '', ''],
      ['**GPU hours**', ...results.map(({ gpuHours }) => gpuHours.toFixed(1)), '', ''],
      [
        'Read throughput needed from the workspace',
        ...results.map((one) => `${Math.ceil(one.storeBytesPerSecond / 1e6)} MB/s`),
        '',
        '',
      ],
    ],
  );
}
