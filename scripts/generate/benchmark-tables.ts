// The tables of docs/benchmarks.md, each made from the file that its benchmark has written. Below a table stands the
// command that measures it again, and the machine that it was measured on.

import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import type { AllreduceResult } from '../../test/bench/allreduce.ts';
import type { BenchmarkOptions } from '../../test/bench/benchmark.ts';
import type { BroadcastResult } from '../../test/bench/broadcast.ts';
import type { ClipsResult } from '../../test/bench/clips.ts';
import type { ControlPlaneResult } from '../../test/bench/control-plane.ts';
import type { DecodingResult } from '../../test/bench/decoding.ts';
import type { EngineResult } from '../../test/bench/engines.ts';
import type { EpochTimeResult } from '../../test/bench/epoch-time.ts';
import type { ForgettingResult } from '../../test/bench/forgetting.ts';
import type { GoodputResult } from '../../test/bench/goodput.ts';
import type { LargeSetResult } from '../../test/bench/large-set.ts';
import type { OutageResult } from '../../test/bench/outage.ts';
import type { ProductsResult } from '../../test/bench/products.ts';
import type { ServingResult } from '../../test/bench/serving.ts';
import { spreadOf } from '../../test/bench/spread.ts';
import type { Start } from '../../test/bench/start.ts';
import type { StepResult } from '../../test/bench/step.ts';
import type { SweepTime } from '../../test/bench/sweep.ts';
import type { SwitchResult } from '../../test/bench/switch.ts';
import type { TextRun, TextStep } from '../../test/bench/texts.ts';
import type { TimeToResult } from '../../test/bench/time-to-result.ts';
import { type Row, tableOf } from './markdown-table.ts';

interface Written {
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
const two = (value: number): string => value.toFixed(2);
const seconds = (value: number): string => `${value < 20 ? Number(value.toPrecision(2)) : Math.round(value)} s`;
const percent = (value: number): string => `${Math.round(100 * value)} %`;
const range = (values: readonly number[]): string => {
  const [low, mean, high] = [
    Math.min(...values),
    values.reduce((a, b) => a + b, 0) / values.length,
    Math.max(...values),
  ];
  return `${percent(mean)} (${[low, high].map((one) => Math.round(100 * one)).join(' to ')})`;
};

const besidePeer = ({ thawSeconds, peerSeconds, ratio }: Start['step']): string =>
  `${seconds(thawSeconds)}, ${seconds(peerSeconds)}, ${two(ratio)}`;

function each<Result>(header: readonly string[], row: (result: Result) => Row): Table<Result> {
  return { header, rows: (results) => results.map(row) };
}

function groupsOf<Result>(results: readonly Result[], nameOf: (result: Result) => string): Map<string, Result[]> {
  const groups = new Map<string, Result[]>();
  for (const result of results) groups.set(nameOf(result), [...(groups.get(nameOf(result)) ?? []), result]);
  return groups;
}

const ways = { memory: 'on one machine', broker: 'through the broker', int16: 'through the broker, `int16`' } as const;

const tables = {
  'epoch-time': each<EpochTimeResult>(
    ['frozen VGG16 beside Keras', 'Thaw', 'Keras', 'ratio'],
    ({ thawSeconds, peerSeconds, firstRatio, laterRatio }) => [
      'first epoch / a later one',
      thawSeconds.slice(0, 2).map(seconds).join(' / '),
      peerSeconds.slice(0, 2).map(seconds).join(' / '),
      `${two(firstRatio)} / ${laterRatio.toFixed(3)}`,
    ],
  ),
  'time-to-result': each<TimeToResult>(
    ['from the command to a tested network', 'Thaw', 'PyTorch', 'ratio', "Thaw's start", 'its stages'],
    ({ network, size, thawSeconds, peerSeconds, ratio, thawStartSeconds, thawStageSeconds }) => [
      `${network} at ${size}`,
      seconds(thawSeconds),
      seconds(peerSeconds),
      two(ratio),
      seconds(thawStartSeconds),
      thawStageSeconds.map(seconds).join(', '),
    ],
  ),
  start: each<Start>(
    ['Thaw, Python, ratio', 'first step', 'in the first run', 'one answer', 'peak of trainer and coordinator'],
    ({ network, step, answer, peaks }) => [
      network,
      besidePeer(step),
      seconds(step.thawFirstSeconds),
      besidePeer(answer),
      `${peaks.trainer} MB, ${peaks.coordinator} MB`,
    ],
  ),
  step: each<StepResult>(
    ['a step beside PyTorch', 'the frozen part', 'what is trained'],
    ({ network, size, prefixRatio, restRatio }) => [`${network} at ${size}`, two(prefixRatio), two(restRatio)],
  ),
  texts: each<TextStep | TextRun>(
    ['distilgpt2, processor time beside PyTorch', 'Thaw', 'PyTorch', 'ratio'],
    (result) =>
      'epochs' in result
        ? [
            `${result.what}, ${result.epochs} epochs, from the command to a tested model`,
            seconds(result.thawProcessorSeconds),
            seconds(result.torchProcessorSeconds),
            two(result.processorRatio),
          ]
        : [
            `${result.what}, a step`,
            seconds(result.thaw.median / 1000),
            seconds(result.torch.median / 1000),
            two(result.ratio),
          ],
  ),
  clips: each<ClipsResult>(
    ['a clip of 16 x 112 x 112, forward', 'frozen layers', 'the same, thawed', 'Keras'],
    ({ network, seconds: { frozen, thawed, keras } }) => [
      network,
      ...[frozen, thawed, keras].map(({ median }) => `${two(median)} s`),
    ],
  ),
  decoding: each<DecodingResult>(
    ['clips a second of a processor', 'Thaw', 'PyAV', 'torchcodec'],
    ({ video, clipsPerSecond: { Thaw, PyAV, torchcodec } }) => [
      video,
      ...[Thaw, PyAV, torchcodec].map(({ median }) => median.toFixed(1)),
    ],
  ),
  serving: each<ServingResult>(
    [
      'beside FastAPI with onnxruntime',
      'requests at once',
      'share of its answers a second',
      'processor time of an answer',
    ],
    ({ network, atOnce, perSecondRatio, thaw, peer }) => [
      network,
      atOnce,
      two(perSecondRatio),
      `${Math.round(thaw.processor)} ms, ${Math.round(peer.processor)} ms`,
    ],
  ),
  sweep: each<SweepTime>(['twelve trials', 'time', 'best accuracy'], ({ what, seconds: taken, accuracy }) => [
    what,
    seconds(taken),
    percent(accuracy),
  ]),
  allreduce: {
    header: ['trainers', '1 MB', '4 MB', '16 MB', '64 MB', 'share of gloo'],
    rows: (results: readonly AllreduceResult[]) => {
      const groups = groupsOf(results, ({ way, members }) => `${members} ${ways[way]}`);
      return Array.from(groups, ([name, all]) => {
        const shares = all.map(({ ratioToGloo }) => ratioToGloo);
        const speeds = all.map(({ gigabytesPerSecond }) => `${two(gigabytesPerSecond)} GB/s`);
        return [name, ...speeds, `${two(Math.min(...shares))} to ${two(Math.max(...shares))}`];
      });
    },
  },
  switch: each<SwitchResult>(
    ['trainers', 'state', 'lost by those who stay', 'usual step, before and after'],
    ({ from, to, stateMegabytes, medianSeconds, usualSeconds }) => [
      `from ${from} to ${to}`,
      `${stateMegabytes} MB`,
      `${two(medianSeconds)} s`,
      usualSeconds.map((one) => `${two(one)} s`).join(', '),
    ],
  ),
  goodput: each<GoodputResult>(
    ['a trainer killed every 20 s', 'time in new steps', 'without a new step after a kill'],
    ({ kills, goodput, goodputUndisturbed, recoverySeconds }) => [
      `${kills} kills`,
      `${percent(goodput)} (undisturbed ${percent(goodputUndisturbed)})`,
      `${two(spreadOf(recoverySeconds).median)} s, at most ${two(Math.max(...recoverySeconds))} s`,
    ],
  ),
  outage: each<OutageResult>(['the coordinator is', 'steps a second, beside the epoch before'], ({ what, ratios }) => [
    what,
    `${two(spreadOf(ratios).median)} (${two(Math.min(...ratios))} to ${two(Math.max(...ratios))})`,
  ]),
  'control-plane': each<ControlPlaneResult>(
    [
      'devices',
      "coordinator's processor time a step",
      'until all have every announcement',
      'until one fewer trains on',
    ],
    ({ devices, coordinatorCpuMillisecondsPerStep: cpu, announceMilliseconds, changeMilliseconds }) => [
      devices,
      `${cpu.toFixed(1)} ms`,
      `${Math.round(announceMilliseconds.median)} ms`,
      `${two(changeMilliseconds.median / 1000)} s`,
    ],
  ),
  broadcast: each<BroadcastResult>(
    ['500 MB of weights to', 'sent by', 'copies from the coordinator', 'time'],
    ({ trainers, way, coordinatorCopies, seconds: taken }) => [
      `${trainers} trainer${trainers === 1 ? '' : 's'}`,
      way === 'chain' ? 'each other' : 'the coordinator alone',
      two(coordinatorCopies),
      seconds(taken),
    ],
  ),
  'large-set': each<LargeSetResult>(
    ['a million pictures', 'time', 'processor time', 'memory'],
    ({ what, seconds: taken, processes }) => [
      `\`${what.replace(/,|$/, '`$&')}`,
      seconds(taken),
      processes.map(({ role, cpuSeconds }) => `${role} ${seconds(cpuSeconds)}`).join(', '),
      `${Math.round(Math.max(...processes.map(({ peakMegabytes }) => peakMegabytes)))} MB`,
    ],
  ),
  forgetting: {
    header: ['learned how', 'new task', 'old task, after'],
    rows: (results: readonly ForgettingResult[]) =>
      Array.from(
        groupsOf(results, ({ way }) => way),
        ([way, all]) => [
          way,
          range(all.map(({ newAccuracy }) => newAccuracy)),
          range(all.map(({ oldAfter }) => oldAfter)),
        ],
      ),
  },
  products: each<ProductsResult>(
    ['bfloat16 beside float32', 'frozen part', 'its features differ by', 'gradients', 'they differ by'],
    ({ network, frozen, gradients }) => [
      network,
      ...[frozen, gradients].flatMap(({ ratio, distance }) => [two(ratio), `${(100 * distance).toFixed(1)} %`]),
    ],
  ),
  engines: each<EngineResult>(['engine `wasm` beside TensorFlow', 'ratio'], ({ work, ratio }) => [work, two(ratio)]),
} satisfies Readonly<Record<string, Table<never>>>;

/** Every table by its name in the page, such as `benchmark step`. */
export async function benchmarkTables(root: string): Promise<[string, string][]> {
  const names = (await readdir(path.join(root, folder))).filter((name) => name.endsWith('.json'));
  return Promise.all(
    names.map(async (name): Promise<[string, string]> => {
      const written = JSON.parse(await readFile(path.join(root, folder, name), 'utf8')) as Written;
      const { benchmark, machine, options, results } = written;
      const { header, rows } = tables[benchmark as keyof typeof tables] as Table<never>;
      const command = ['npm run bench --', benchmark, ...Object.entries(options).map(optionText)].join(' ');
      return [
        `benchmark ${benchmark}`,
        `${tableOf(header, rows(results))}\n\`${command}\`, ${machine.cores} cores (${machine.cpu.replace(/\(R\)/g, '')})\n`,
      ];
    }),
  );
}

function optionText([name, value]: [string, unknown]): string {
  const text = Array.isArray(value) ? value.join(',') : String(value);
  return `--${name} ${text.includes(' ') ? `'${text}'` : text}`;
}
