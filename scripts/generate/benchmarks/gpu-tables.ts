// Formats the results of the GPU benchmark. A cell shows the baseline's value, if there is one, and the current one.

import { activities } from '@thaw/common/results/activities.ts';
import type { GpuResult, UnitResult } from '../../../bench/engine/gpu.ts';
import type { WholeJobResult } from '../../../bench/gpus/whole-jobs.ts';
import { tableOf } from '../markdown-table.ts';

type Columns = Readonly<Record<string, (result: UnitResult) => string>>;

const number = (value: number): string =>
  value.toLocaleString(
    'en-US',
    value < 100 ? { maximumSignificantDigits: value < 1 ? 2 : 3 } : { maximumFractionDigits: 0 },
  );
const megabytes = (bytes: number): string => number(bytes / 1e6);
const copies = (bytes: number, count: number): string => `${megabytes(bytes)} (${number(count)})`;

const traffic: Columns = {
  'inputs, MB': ({ inputBytes }) => megabytes(inputBytes),
  'to device, MB (copies)': ({ uploadBytes, uploads }) => copies(uploadBytes, uploads),
  'to host, MB (copies)': ({ downloadBytes, downloads }) => copies(downloadBytes, downloads),
};
const work: Columns = {
  launches: ({ launches }) => number(launches),
  GFLOP: ({ flops }) => number(flops / 1e9),
};
const costs: Columns = {
  'host time outside TensorFlow, ms': ({ outsideMs }) => number(outsideMs),
  'inside, ms': ({ insideMs }) => number(insideMs),
  'peak device memory, MB': ({ peakBytes }) => megabytes(peakBytes),
  'estimated A100 time, ms': ({ estimatedA100Ms }) => number(estimatedA100Ms),
};

/** The share of time for which the benchmark reports the necessary CPU cores. */
const busyShare = 0.85;

export function gpuJobTables(results: readonly WholeJobResult[]): string {
  const share = ({ seconds, busySeconds }: WholeJobResult['training']): string =>
    `${((100 * busySeconds) / seconds).toFixed(0)}% of ${seconds.toFixed(0)} s`;
  const busy = results.map(({ title, whole, training, hostBytes }) => [
    title,
    share(whole),
    share(training),
    Math.ceil((busyShare * whole.cpuSeconds) / whole.busySeconds),
    `${(hostBytes.peak / 1e9).toFixed(1)} / ${(hostBytes.requested / 1e9).toFixed(1)}`,
  ]);
  const parts = results.map(({ title, secondsByActivity }) => [
    title,
    ...activities.map((activity) => secondsByActivity[activity].toFixed(1)),
  ]);
  const titles = [
    'GPU busy, whole command',
    'first step to end of test',
    'cores for 85%',
    'host memory, peak / request, GB',
  ];
  return [tableOf(['job', ...titles], busy), tableOf(['seconds', ...activities], parts)].join('\n');
}

export function gpuTables(results: readonly GpuResult[]): string {
  const units = results.filter((result) => result.kind === 'unit');
  const on = (count: number) => units.filter(({ trainers }) => trainers === count);
  const keras = results
    .filter((result) => result.kind === 'keras')
    .map((step) => [
      `${step.peer}, ResNet-50, batch 16`,
      copies(step.uploadBytes, step.uploads),
      copies(step.downloadBytes, step.downloads),
      number(step.launches),
      number(step.flops / 1e9),
    ]);
  const busy = results
    .filter((result) => result.kind === 'busy')
    .map(({ version, tflops, busyMs, wallMs }) => [
      version,
      tflops,
      number(busyMs),
      number(wallMs),
      `${number((100 * busyMs) / wallMs)}%`,
    ]);
  return [
    unitTable('one trainer', on(1), { ...traffic, ...work }),
    unitTable('one trainer', on(1), costs),
    unitTable('each of two trainers', on(2), traffic),
    tableOf(['train step', ...Object.keys({ ...traffic, ...work }).slice(1)], keras),
    tableOf(['V-JEPA 2 frozen, 8 clips', 'simulated TFLOPS', 'kernel time, ms', 'wall time, ms', 'device busy'], busy),
  ].join('\n');
}

function unitTable(title: string, results: readonly UnitResult[], columns: Columns): string {
  const rows = [...new Set(results.map(({ name }) => name))].map((name) => {
    const versions = results.filter((result) => result.name === name);
    return [name, ...Object.values(columns).map((cell) => [...new Set(versions.map(cell))].join(' → '))];
  });
  return tableOf([title, ...Object.keys(columns)], rows);
}
