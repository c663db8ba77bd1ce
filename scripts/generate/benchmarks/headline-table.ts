// The README's answers to a newcomer's questions: what unfreezing gains, what the large video job costs, and what has run.

import { meanOf, percentage } from '../../../bench/harness/statistics.ts';
import type { VideoPlanResult } from '../../../bench/large-video/video-plan.ts';
import type { QualityResult } from '../../../bench/quality/quality.ts';
import { type Row, tableOf } from '../markdown-table.ts';
import { duration, found, grouped } from './cells.ts';
import { storedResults } from './stored-results.ts';

export async function headlineTable(root: string): Promise<string> {
  const read = async (name: string) => (await storedResults(root, name)).results;
  return tableOf(
    ['Question', 'Answer'],
    [gainRow(await read('quality')), ...costRows(await read('video-plan')), largestRunRow, gpuRow],
  );
}

function gainRow(results: readonly QualityResult[]): Row {
  const accuracy = (name: string, wanted: string): string => {
    const { runs } = found(results, ({ dataset, method }) => dataset === name && method === wanted);
    return `${percentage(meanOf(runs.map((run) => Number(run.accuracy))))}%`;
  };
  const change = (name: string): string => `${accuracy(name, 'head')} to ${accuracy(name, 'thaw')}`;
  return [
    'What does unfreezing gain over a head?',
    `In [lip reading](docs/benchmarks.md#default-settings), test accuracy goes from ${change('grid')} with 2,100 clips (GRID), but from ${change('words')} with 1,100 (MIRACL-VC1).`,
  ];
}

function costRows(plans: readonly VideoPlanResult[]): Row[] {
  const on = (count: number, model: string) => found(plans, ({ gpu, gpus }) => gpus === count && gpu === model);
  const cost = ({ seconds, gpuHours }: VideoPlanResult) => `${duration(seconds)} and ${gpuHours.toFixed(1)} GPU hours`;
  const costs = (count: number): string =>
    `${cost(on(count, 'A100'))} with A100s, or ${cost(on(count, 'H200'))} with H200s`;
  const { clips, preprocessing } = on(1, 'A100');
  return [
    [
      `What do ${grouped(clips)} videos cost on one GPU?`,
      `An [estimated](docs/videos-on-gpus.md#3-plan-the-job) ${costs(1)}, plus ${grouped(preprocessing?.coreHours ?? 0)} CPU core hours for decoding.`,
    ],
    ['On 32 GPUs?', `An estimated ${costs(32)}, plus the same decoding.`],
  ];
}

const largestRunRow: Row = [
  'What was the largest real run?',
  'Training on [250,000 generated videos](docs/benchmarks.md#main-job-at-full-size), on two CPU cores, with V-JEPA 2 cut to one block at 32 pixels. It took 2.7 h.',
];

const gpuRow: Row = [
  'What has run on GPUs?',
  'Only [small jobs](docs/gpu.md#what-is-tested), on one H200. **No job has run on several GPUs.**',
];
