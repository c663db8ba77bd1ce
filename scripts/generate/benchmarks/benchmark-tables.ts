// Generates the benchmark tables of README.md and docs/benchmarks.md from the benchmark result files. In the latter,
// each table is followed by the command that reproduces it and the machine it was measured on.

import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import type { AllreduceResult } from '../../../bench/allreduce/allreduce.ts';
import type { BroadcastResult } from '../../../bench/coordination/broadcast.ts';
import type { ControlPlaneResult } from '../../../bench/coordination/control-plane.ts';
import type { GoodputResult } from '../../../bench/coordination/goodput.ts';
import type { OutageResult } from '../../../bench/coordination/outage.ts';
import type { SwitchResult } from '../../../bench/coordination/switch.ts';
import type { JoinedClipsResult } from '../../../bench/data/joined-clips.ts';
import type { LargeSetResult } from '../../../bench/data/large-set.ts';
import type { EngineResult } from '../../../bench/engine/engines.ts';
import type { ProductsResult } from '../../../bench/engine/products.ts';
import type { Start } from '../../../bench/engine/start.ts';
import type { BenchmarkOptions } from '../../../bench/harness/benchmark.ts';
import { meanOf, percentage, spreadOf } from '../../../bench/harness/statistics.ts';
import type { EpochTimeResult } from '../../../bench/images/epoch-time.ts';
import type { ForgettingResult } from '../../../bench/images/forgetting.ts';
import type { StepResult } from '../../../bench/images/step.ts';
import type { SweepTime } from '../../../bench/images/sweep.ts';
import type { TimeToResult } from '../../../bench/images/time-to-result.ts';
import type { ServingResult } from '../../../bench/inference/serving.ts';
import type { FrozenPassResult } from '../../../bench/text/frozen-pass.ts';
import type { AccuracyResult } from '../../../bench/text/text-accuracy.ts';
import type { TextRun, TextStep } from '../../../bench/text/texts.ts';
import type { ClipsResult } from '../../../bench/video/clips.ts';
import type { DecodingResult } from '../../../bench/video/decoding.ts';
import { type Row, tableOf } from '../markdown-table.ts';
import { comparisonTables } from './comparison-tables.ts';
import { gpuJobTables, gpuTables } from './gpu-tables.ts';
import { localStepsTable, multiGpuTable } from './local-steps-tables.ts';
import { networkTables } from './network-tables.ts';
import { qualityTables, unfreezingTable } from './quality-tables.ts';

interface BenchmarkFile {
  readonly benchmark: string;
  readonly machine: { readonly cpu: string; readonly cores: number };
  readonly options: BenchmarkOptions;
  readonly results: readonly never[];
}

interface Table<Result> {
  readonly header: readonly string[];
  readonly rows: (results: readonly Result[]) => readonly Row[];
}

const folder = path.join('bench', 'results');
const twoDecimals = (value: number): string => value.toFixed(2);
const seconds = (value: number): string => `${value < 20 ? Number(value.toPrecision(2)) : Math.round(value)} s`;
const percent = (value: number): string => `${Math.round(100 * value)}%`;
const range = (values: readonly number[]): string => {
  const [low, mean, high] = [
    Math.min(...values),
    values.reduce((a, b) => a + b, 0) / values.length,
    Math.max(...values),
  ];
  return `${percent(mean)} (${[low, high].map((one) => Math.round(100 * one)).join(' to ')})`;
};

const versusPeer = ({ thawSeconds, peerSeconds, ratio }: Start['step']): string =>
  `${seconds(thawSeconds)}, ${seconds(peerSeconds)}, ${twoDecimals(ratio)}`;

function each<Result>(header: readonly string[], row: (result: Result) => Row): Table<Result> {
  return { header, rows: (results) => results.map(row) };
}

function groupsOf<Result>(results: readonly Result[], nameOf: (result: Result) => string): Map<string, Result[]> {
  const groups = new Map<string, Result[]>();
  for (const result of results) groups.set(nameOf(result), [...(groups.get(nameOf(result)) ?? []), result]);
  return groups;
}

const transports = {
  memory: 'through shared memory',
  broker: 'through the broker',
  int16: 'through the broker, `int16`',
} as const;

/** Display names for the case IDs in the result files. */
const caseNames: Readonly<Record<string, string>> = {
  full: 'full fine-tuning',
  gradual: 'gradual unfreezing',
  'the rule': 'gradual unfreezing with rollback',
  'frozen for 10 s': 'paused for 10 s',
};
const caseName = (id: string): string =>
  caseNames[id] ?? id.replace(/frozen part/, 'frozen prefix').replace(/pictures/, 'images');

const tables = {
  'epoch-time': each<EpochTimeResult>(
    ['frozen VGG16 vs. Keras', 'Thaw', 'Keras', 'ratio'],
    ({ thawSeconds, peerSeconds, firstRatio, laterRatio }) => [
      'first epoch / later epoch',
      thawSeconds.slice(0, 2).map(seconds).join(' / '),
      peerSeconds.slice(0, 2).map(seconds).join(' / '),
      `${twoDecimals(firstRatio)} / ${laterRatio.toFixed(3)}`,
    ],
  ),
  'time-to-result': each<TimeToResult>(
    ['end-to-end time, including the test', 'Thaw', 'PyTorch', 'ratio', 'Thaw startup', 'Thaw stages'],
    ({ network, size, thawSeconds, peerSeconds, ratio, thawStartSeconds, thawStageSeconds }) => [
      `${network} at ${size} px`,
      seconds(thawSeconds),
      seconds(peerSeconds),
      twoDecimals(ratio),
      seconds(thawStartSeconds),
      thawStageSeconds.map(seconds).join(', '),
    ],
  ),
  start: each<Start>(
    [
      'model',
      'time to first step (Thaw, Python, ratio)',
      "time to first step (Thaw's first run)",
      'one prediction (Thaw, Python, ratio)',
      'peak memory (trainer, coordinator)',
    ],
    ({ network, step, answer, peaks }) => [
      network,
      versusPeer(step),
      seconds(step.thawFirstSeconds),
      versusPeer(answer),
      `${peaks.trainer} MB, ${peaks.coordinator} MB`,
    ],
  ),
  step: each<StepResult>(
    ['step time relative to PyTorch', 'frozen prefix', 'trainable layers'],
    ({ network, size, prefixRatio, restRatio }) => [
      `${network} at ${size} px`,
      twoDecimals(prefixRatio),
      twoDecimals(restRatio),
    ],
  ),
  texts: each<TextStep | TextRun>(['distilgpt2, CPU time vs. PyTorch', 'Thaw', 'PyTorch', 'ratio'], (result) =>
    'epochs' in result
      ? [
          `${result.what}, ${result.epochs} epochs, end to end`,
          seconds(result.thawProcessorSeconds),
          seconds(result.torchProcessorSeconds),
          twoDecimals(result.processorRatio),
        ]
      : [
          `${result.what}, one step`,
          seconds(result.thaw.median / 1000),
          seconds(result.torch.median / 1000),
          twoDecimals(result.ratio),
        ],
  ),
  'frozen-pass': each<FrozenPassResult>(
    ['frozen pass of all-MiniLM-L6-v2, CPU time', 'texts', 'mean tokens', 'Thaw', 'transformers', 'ratio'],
    ({ title, texts, meanTokens, thawSeconds, peerSeconds }) => [
      title,
      texts.toLocaleString('en'),
      meanTokens.toFixed(0),
      seconds(thawSeconds),
      seconds(peerSeconds),
      twoDecimals(thawSeconds / peerSeconds),
    ],
  ),
  clips: each<ClipsResult>(
    ['forward pass, one 16 x 112 x 112 clip', 'frozen layers', 'unfrozen layers', 'Keras'],
    ({ network, seconds: { frozen, thawed, keras } }) => [
      network,
      ...[frozen, thawed, keras].map(({ median }) => `${twoDecimals(median)} s`),
    ],
  ),
  decoding: each<DecodingResult>(
    ['clips per CPU second', 'Thaw', 'PyAV', 'torchcodec'],
    ({ video, clipsPerSecond: { Thaw, PyAV, torchcodec } }) => [
      video,
      ...[Thaw, PyAV, torchcodec].map(({ median }) => median.toFixed(1)),
    ],
  ),
  serving: each<ServingResult>(
    [
      'Thaw vs. FastAPI with onnxruntime',
      'concurrent requests',
      'throughput relative to FastAPI',
      'CPU time per request (Thaw, FastAPI)',
    ],
    ({ network, atOnce, perSecondRatio, thaw, peer }) => [
      network,
      atOnce,
      twoDecimals(perSecondRatio),
      `${Math.round(thaw.processor)} ms, ${Math.round(peer.processor)} ms`,
    ],
  ),
  sweep: each<SweepTime>(['twelve trials', 'time', 'best accuracy'], ({ what, seconds: taken, accuracy }) => [
    what,
    seconds(taken),
    percent(accuracy),
  ]),
  ...networkTables,
  ...comparisonTables,
  allreduce: {
    header: ['trainers', '1 MB', '4 MB', '16 MB', '64 MB', 'throughput relative to Gloo'],
    rows: (results: readonly AllreduceResult[]) => {
      const groups = groupsOf(results, ({ way, members }) => `${members} ${transports[way]}`);
      return Array.from(groups, ([name, all]) => {
        const shares = all.map(({ ratioToGloo }) => ratioToGloo);
        const speeds = all.map(({ gigabytesPerSecond }) => `${twoDecimals(gigabytesPerSecond)} GB/s`);
        return [name, ...speeds, `${twoDecimals(Math.min(...shares))} to ${twoDecimals(Math.max(...shares))}`];
      });
    },
  },
  switch: each<SwitchResult>(
    ['trainers', 'state size', 'time lost by the remaining trainers', 'normal step time (before, after)'],
    ({ from, to, stateMegabytes, medianSeconds, usualSeconds }) => [
      `from ${from} to ${to}`,
      `${stateMegabytes} MB`,
      `${twoDecimals(medianSeconds)} s`,
      usualSeconds.map((one) => `${twoDecimals(one)} s`).join(', '),
    ],
  ),
  goodput: each<GoodputResult>(
    ['one trainer killed every 20 s', 'goodput (time spent on new steps)', 'recovery time'],
    ({ kills, goodput, goodputUndisturbed, recoverySeconds }) => [
      `${kills} kills`,
      `${percent(goodput)} (${percent(goodputUndisturbed)} without failures)`,
      `${twoDecimals(spreadOf(recoverySeconds).median)} s, at most ${twoDecimals(Math.max(...recoverySeconds))} s`,
    ],
  ),
  outage: each<OutageResult>(
    ['coordinator state', 'steps per second, relative to the previous epoch'],
    ({ what, ratios }) => [
      caseName(what),
      `${twoDecimals(spreadOf(ratios).median)} (${twoDecimals(Math.min(...ratios))} to ${twoDecimals(Math.max(...ratios))})`,
    ],
  ),
  'control-plane': each<ControlPlaneResult>(
    [
      'devices',
      'coordinator CPU time per step',
      'time to deliver all announcements',
      'time to continue with one device fewer',
    ],
    ({ devices, coordinatorCpuMillisecondsPerStep: cpu, announceMilliseconds, changeMilliseconds }) => [
      devices,
      `${cpu.toFixed(1)} ms`,
      `${Math.round(announceMilliseconds.median)} ms`,
      `${twoDecimals(changeMilliseconds.median / 1000)} s`,
    ],
  ),
  broadcast: each<BroadcastResult>(
    ['500 MB of weights to', 'sent by', 'copies from the coordinator', 'time'],
    ({ trainers, way, coordinatorCopies, seconds: taken }) => [
      `${trainers} trainer${trainers === 1 ? '' : 's'}`,
      way === 'chain' ? 'other trainers' : 'the coordinator only',
      twoDecimals(coordinatorCopies),
      seconds(taken),
    ],
  ),
  'large-set': each<LargeSetResult>(
    ['one million images', 'time', 'CPU time', 'memory'],
    ({ what, seconds: taken, processes }) => [
      `\`${what.replace(/,|$/, '`$&')}`,
      seconds(taken),
      processes.map(({ role, cpuSeconds }) => `${role} ${seconds(cpuSeconds)}`).join(', '),
      `${Math.round(Math.max(...processes.map(({ peakMegabytes }) => peakMegabytes)))} MB`,
    ],
  ),
  'joined-clips': each<JoinedClipsResult>(
    ['', 'class folders', 'table', 'ratio'],
    ({ what, clips, folderSeconds, tableSeconds }) => [
      `${what} (${clips.toLocaleString('en')} clips)`,
      seconds(folderSeconds),
      seconds(tableSeconds),
      twoDecimals(tableSeconds / folderSeconds),
    ],
  ),
  forgetting: {
    header: ['training method', 'new task accuracy', 'previous task accuracy afterwards'],
    rows: (results: readonly ForgettingResult[]) =>
      Array.from(
        groupsOf(results, ({ way }) => way),
        ([method, all]) => [
          caseName(method),
          range(all.map(({ newAccuracy }) => newAccuracy)),
          range(all.map(({ oldAfter }) => oldAfter)),
        ],
      ),
  },
  products: each<ProductsResult>(
    [
      'bfloat16 vs. float32',
      'frozen prefix, time ratio',
      'feature difference',
      'gradients, time ratio',
      'gradient difference',
    ],
    ({ network, frozen, gradients }) => [
      network,
      ...[frozen, gradients].flatMap(({ ratio, distance }) => [twoDecimals(ratio), `${(100 * distance).toFixed(1)}%`]),
    ],
  ),
  engines: each<EngineResult>(['`wasm` engine vs. TensorFlow', 'ratio'], ({ work, ratio }) => [
    caseName(work),
    twoDecimals(ratio),
  ]),
} satisfies Readonly<Record<string, Table<never>>>;

const severalTables: Readonly<Record<string, (results: readonly never[]) => string>> = {
  gpu: gpuTables,
  'gpu-jobs': gpuJobTables,
  'multi-gpu': multiGpuTable,
  'local-steps': localStepsTable,
  quality: qualityTables,
  unfreezing: unfreezingTable,
};

/** Returns every table with its marker name, such as `benchmark step`. */
export async function benchmarkTables(root: string): Promise<[string, string][]> {
  // Some benchmarks are cited only in prose.
  const known = Object.keys({ ...tables, ...severalTables }).map((key) => `${key}.json`);
  const names = (await readdir(path.join(root, folder))).filter((name) => known.includes(name));
  return Promise.all(
    names.map(async (name): Promise<[string, string]> => {
      const { benchmark, machine, options, results } = await readResults(root, name);
      const key = path.basename(name, '.json');
      const table = tables[key as keyof typeof tables] as Table<never>;
      const text = severalTables[key]?.(results) ?? tableOf(table.header, table.rows(results));
      const command = ['npm run bench --', benchmark, ...Object.entries(options).map(optionText)].join(' ');
      return [
        `benchmark ${key}`,
        `${text}\n\`${command}\`, ${machine.cores} cores (${machine.cpu.replace(/\(R\)| Processor/g, '')})\n`,
      ];
    }),
  );
}

/** Returns the README's table. */
export async function headlineTable(root: string): Promise<string> {
  const times: readonly TimeToResult[] = (await readResults(root, 'time-to-result.json')).results;
  const time = times.find(({ network, size }) => network === 'mobilenetV2' && size === 224);
  const [faults] = (await readResults(root, 'goodput.json')).results as readonly GoodputResult[];
  const accuracies: readonly AccuracyResult[] = (await readResults(root, 'text-accuracy.json')).results;
  const accuracy = accuracies.find(({ title, samples }) => title.endsWith('DistilBERT') && samples === 2000);
  if (!time || !faults || !accuracy) throw new Error(`README.md needs a benchmark that is missing from ${folder}`);
  return tableOf(
    ['Benchmark', 'Thaw', 'Baseline'],
    [
      [
        `MobileNetV2, ${time.images} images at ${time.size} px, 15 epochs`,
        seconds(time.thawSeconds),
        `${seconds(time.peerSeconds)} (PyTorch DDP)`,
      ],
      [
        'DistilBERT accuracy, 2,000 labels',
        `${percentage(meanOf(accuracy.thaw))}%`,
        `${percentage(meanOf(accuracy.transformers))}% (transformers)`,
      ],
      [
        'Time spent training, one trainer killed every 20 s',
        percent(faults.goodput),
        `${percent(faults.goodputUndisturbed)} (no failures)`,
      ],
    ],
  );
}

async function readResults(root: string, name: string): Promise<BenchmarkFile> {
  return JSON.parse(await readFile(path.join(root, folder, name), 'utf8')) as BenchmarkFile;
}

function optionText([name, value]: [string, unknown]): string {
  const text = Array.isArray(value) ? value.join(',') : String(value);
  return `--${name} ${text.includes(' ') ? `'${text}'` : text}`;
}
