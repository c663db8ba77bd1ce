// Formats the results of the GPU benchmark.

import type { GpuResult, UnitResult } from '../../../bench/engine/gpu.ts';
import { tableOf } from '../markdown-table.ts';

type Columns = Readonly<Record<string, (result: UnitResult) => string>>;

const number = (value: number): string =>
  value.toLocaleString(
    'en-US',
    value < 100 ? { maximumSignificantDigits: value < 1 ? 2 : 3 } : { maximumFractionDigits: 0 },
  );
const megabytes = (bytes: number): string => number(bytes / 1e6);

const traffic: Columns = {
  'inputs, MB': ({ inputBytes }) => megabytes(inputBytes),
  'to device, MB': ({ uploadBytes }) => megabytes(uploadBytes),
  'to host, MB': ({ downloadBytes }) => megabytes(downloadBytes),
  copies: ({ uploads, downloads }) => number(uploads + downloads),
};
const costs: Columns = {
  launches: ({ launches }) => number(launches),
  GFLOP: ({ flops }) => number(flops / 1e9),
  'host time, ms': ({ outsideMs }) => number(outsideMs),
  'peak device memory, MB': ({ peakBytes }) => megabytes(peakBytes),
  'estimated A100 time, ms': ({ estimatedA100Ms }) => number(estimatedA100Ms),
};

export function gpuStepTable(results: readonly GpuResult[]): string {
  const units = results.filter((result) => result.kind === 'unit');
  const on = (count: number) => units.filter(({ trainers }) => trainers === count);
  const keras = results
    .filter((result) => result.kind === 'keras')
    .map((step) => [
      `${step.peer}, ResNet-50, batch 16`,
      '',
      megabytes(step.uploadBytes),
      megabytes(step.downloadBytes),
      number(step.uploads + step.downloads),
      number(step.launches),
      number(step.flops / 1e9),
      ...['', '', ''],
    ]);
  const rows = [...on(1), ...on(2)].map((unit) => {
    const isAlone = unit.trainers === 1;
    return [
      isAlone ? unit.name : `${unit.name}, each of two trainers`,
      ...Object.values(traffic).map((cell) => cell(unit)),
      ...Object.values(costs).map((cell) => (isAlone ? cell(unit) : '')),
    ];
  });
  return tableOf(['work', ...Object.keys(traffic), ...Object.keys(costs)], [...rows, ...keras]);
}
