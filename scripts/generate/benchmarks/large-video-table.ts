// Formats the runs of the large-video benchmark, and the plan of the full-size job.

import type { LargeVideoResult } from '../../../bench/large-video/large-video.ts';
import type { VideoPlanResult } from '../../../bench/large-video/video-plan.ts';
import { tableOf } from '../markdown-table.ts';
import { duration, found, gigabytes, grouped, seconds, twoDecimals } from './cells.ts';
import { versionsOf } from './stored-results.ts';

const names = ['speedup', 'full speed', 'size', 'scaled', 'second job', 'CPUs', 'CPUs with faults'];

export function largeVideoTable(results: readonly LargeVideoResult[]): string {
  const isHeadOnly = ({ name }: LargeVideoResult): boolean => names.includes(name);
  return `${unfrozenTable(results.filter((one) => !isHeadOnly(one)))}\n${headTable(results.filter(isHeadOnly))}`;
}

function unfrozenTable(results: readonly LargeVideoResult[]): string {
  const sorted = results.toSorted((a, b) => a.name.localeCompare(b.name) || a.hosts - b.hosts);
  const rows = sorted.map((run) => [
    run.name,
    grouped(run.clips),
    run.hosts,
    run.gpuSlowdown ?? '',
    seconds(run.seconds),
    run.lastStageSeconds ? seconds(run.lastStageSeconds) : '',
    ...[run.busy?.stage, run.busy?.steady].map((share) => (share ? `${Math.round(100 * share)}%` : '')),
    run.plannedSeconds
      ? twoDecimals(run.plannedSeconds / (run.plansLastStage ? run.lastStageSeconds : run.seconds))
      : '',
    run.busy ? twoDecimals(run.trainerDecodesPerClip) : '',
    versionsOf(run),
  ]);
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
  return tableOf([...header, 'planned / measured', "trainers' decodes per clip", 'version'], rows);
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
      versionsOf(run),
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
  return tableOf([...header, 'downloads per clip', 'decodes per clip', "trainer's peak memory", 'version'], rows);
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
    [
      'Part',
      ...results.map(({ gpus }) => (gpus === 1 ? '1 GPU' : `${gpus} GPUs`)),
      'Bottleneck on one GPU',
      'Its workspace traffic',
    ],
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
