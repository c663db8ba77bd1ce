// Tables that collect the main results of several benchmarks.

import type { AllreduceResult } from '../../../bench/allreduce/allreduce.ts';
import type { CpuResult } from '../../../bench/allreduce/allreduce-cpu.ts';
import type { LinkResult } from '../../../bench/allreduce/allreduce-links.ts';
import type { ScalingResult } from '../../../bench/allreduce/scaling.ts';
import type { SftResult } from '../../../bench/chat/sft.ts';
import type { ControlPlaneResult } from '../../../bench/coordination/control-plane.ts';
import type { GoodputResult } from '../../../bench/coordination/goodput.ts';
import type { OutageResult } from '../../../bench/coordination/outage.ts';
import type { SwitchResult } from '../../../bench/coordination/switch.ts';
import type { JoinedClipsResult } from '../../../bench/data/joined-clips.ts';
import type { LargeSetResult } from '../../../bench/data/large-set.ts';
import type { RcnnResult } from '../../../bench/detection/rcnn.ts';
import type { EngineResult } from '../../../bench/engine/engines.ts';
import { meanOf, percentage, spreadOf } from '../../../bench/harness/statistics.ts';
import type { TimeToResult } from '../../../bench/images/time-to-result.ts';
import type { CommandResult } from '../../../bench/inference/embeddings.ts';
import type { ServingResult } from '../../../bench/inference/serving.ts';
import type { FrozenPassResult } from '../../../bench/text/frozen-pass.ts';
import type { AccuracyResult } from '../../../bench/text/text-accuracy.ts';
import type { TextRun, TextStep } from '../../../bench/text/texts.ts';
import type { ActionResult } from '../../../bench/video/action-detection.ts';
import type { DecodingResult } from '../../../bench/video/decoding.ts';
import type { Row } from '../markdown-table.ts';
import { caseName, grouped, percent, rowsByGroup, seconds, span, twoDecimals } from './cells.ts';

export interface Summary {
  readonly header: readonly string[];
  /** The rows from each result file, by its name. */
  readonly parts: Readonly<Record<string, (results: readonly never[]) => readonly Row[]>>;
}

const list = <Result>(results: readonly Result[], cell: (result: Result) => string | number): string =>
  results.map(cell).join(', ');

function found<Result>(results: readonly Result[], isWanted: (result: Result) => boolean): Result {
  const result = results.find(isWanted);
  if (result === undefined) throw new Error(`a result file lacks the case ${isWanted}`);
  return result;
}

/** The mean of a measurement over the seeds, for Thaw and for TRL. */
function sftMeans(results: readonly SftResult[], name: 'loss' | 'stepSeconds'): [number, number] {
  const mean = (wanted: string) =>
    meanOf(found(results, ({ library }) => library === wanted).runs.map((run) => run[name]));
  return [mean('Thaw'), mean('TRL')];
}

const accuracy: Summary = {
  header: ['task', 'Thaw', 'baseline'],
  parts: {
    'text-accuracy': (results: readonly AccuracyResult[]) =>
      results.map(({ title, samples, thaw, transformers }) => [
        `${title}, ${grouped(samples)} labeled samples`,
        percentage(meanOf(thaw)),
        `${percentage(meanOf(transformers))} (transformers)`,
      ]),
    sft: (results: readonly SftResult[]) => {
      const [thaw, trl] = sftMeans(results, 'loss');
      return [['Chat (test loss, lower is better), SmolLM2', thaw.toFixed(3), `${trl.toFixed(3)} (TRL)`]];
    },
    rcnn: (results: readonly RcnnResult[]) =>
      results.map(({ example, cpuSeconds, scores }) => {
        const of = (start: string) => Object.entries(scores).filter(([method]) => method.startsWith(start));
        return [
          `\`examples/${example}.yaml\` (mAP)`,
          list(of('Thaw'), ([, { map }]) => `${percentage(map)} after ${seconds(cpuSeconds)}`),
          `${list(of('torchvision'), ([method, { map }]) => `${percentage(map)} ${/after \d+ s/.exec(method)}`)} (torchvision)`,
        ];
      }),
    'action-detection': (results: readonly ActionResult[]) => {
      const map = (start: string) =>
        percentage(meanOf(found(results, ({ method }) => method.startsWith(start)).precisions.flat()));
      return [['`examples/camera-films-vjepa.yaml` (temporal mAP)', map('`thaw'), `${map('Action')} (ActionFormer)`]];
    },
  },
};

const timed = (title: string, thaw: number, baseline: number, name: string): Row => [
  title,
  seconds(thaw),
  `${seconds(baseline)} (${name})`,
  twoDecimals(thaw / baseline),
];

const speed: Summary = {
  header: ['work', 'Thaw', 'baseline', 'ratio'],
  parts: {
    'time-to-result': (results: readonly TimeToResult[]) =>
      results.map(({ network, size, thawSeconds, peerSeconds }) =>
        timed(`${network} at ${size} px, whole job (wall time)`, thawSeconds, peerSeconds, 'PyTorch DDP'),
      ),
    texts: (results: readonly (TextStep | TextRun)[]) =>
      results.map((one) => {
        const [what, thaw, torch] =
          'epochs' in one
            ? [`whole job of ${one.epochs} epochs`, one.thawProcessorSeconds, one.torchProcessorSeconds]
            : ['one step', one.thaw.median / 1000, one.torch.median / 1000];
        return timed(`distilgpt2, ${one.what}, ${what}`, thaw, torch, 'PyTorch DDP');
      }),
    sft: (results: readonly SftResult[]) => [
      timed('SmolLM2-135M with LoRA, one step', ...sftMeans(results, 'stepSeconds'), 'TRL'),
    ],
    'frozen-pass': (results: readonly FrozenPassResult[]) =>
      results.map(({ title, texts, meanTokens, thawSeconds, peerSeconds }) => {
        const size = `${grouped(texts)} texts of ${grouped(meanTokens)} tokens on average`;
        return timed(`MiniLM features of ${title}, ${size}`, thawSeconds, peerSeconds, 'transformers');
      }),
    decoding: (results: readonly DecodingResult[]) =>
      results.map(({ video, sampling, side, clipsPerSecond: { Thaw, PyAV, torchcodec } }) => {
        const [name, peer] = PyAV.median > torchcodec.median ? ['PyAV', PyAV] : ['torchcodec', torchcodec];
        const title = `Decoding ${sampling} at ${side} px, 10 s of ${video}`;
        return timed(title, 1 / Thaw.median, 1 / peer.median, name);
      }),
    search: (results: readonly CommandResult[]) => {
      const time = (start: string) => found(results, ({ command }) => command.startsWith(start)).cpuSeconds;
      return ['npy', 'parquet'].map((format) => {
        const title = `\`thaw nearest\` in 100,000 embeddings of dimension 384, \`.${format}\``;
        return timed(title, time(`thaw nearest drawn.${format} row-`), time('numpy'), 'NumPy, `.npy`');
      });
    },
    engines: (results: readonly EngineResult[]) =>
      results.map(({ work, milliseconds: { wasm, tensorflow } }) =>
        timed(`\`wasm\` engine, ${caseName(work)}`, wasm.median / 1000, tensorflow.median / 1000, '`tensorflow`'),
      ),
  },
};

const transports = { memory: 'shared memory', broker: 'the broker', int16: 'the broker with `int16`' } as const;

const allreduce: Summary = {
  header: ['measurement', 'result'],
  parts: {
    'allreduce-cpu': (results: readonly CpuResult[]) =>
      rowsByGroup(
        results,
        ({ isSecured }) => (isSecured ? 'with TLS' : 'without TLS'),
        (name, all) => [
          `CPU time per GB on ${list(all, ({ hosts }) => hosts)} hosts, ${name}`,
          `${list(all, ({ thaw }) => `${twoDecimals(thaw.trainer + thaw.server)} s`)}; ` +
            `${list(all, ({ ratio }) => twoDecimals(ratio))} times the floor`,
        ],
      ),
    'allreduce-topologies': (results: readonly LinkResult[]) =>
      rowsByGroup(
        results,
        ({ hosts }) => `CPU time per trainer and GB of gradient on ${hosts} hosts`,
        (name, all) => [name, list(all, (one) => `${one.cpuSecondsPerGigabyte.toFixed(1)} s (${one.topology})`)],
      ),
    scaling: (results: readonly ScalingResult[]) => [
      [
        `Samples per second of a whole job on ${list(results, ({ hosts }) => hosts)} hosts`,
        list(
          results,
          ({ samplesPerSecond, bound }) => `${twoDecimals(samplesPerSecond)} (bound ${twoDecimals(bound)})`,
        ),
      ],
    ],
    allreduce: (results: readonly AllreduceResult[]) =>
      rowsByGroup(
        results,
        ({ way }) => `Throughput on one machine through ${transports[way]}`,
        (name, all) => [
          name,
          `${span(all.map(({ gigabytesPerSecond }) => gigabytesPerSecond))} GB/s; ` +
            `${span(all.map(({ ratioToGloo }) => ratioToGloo))} times Gloo's`,
        ],
      ),
  },
};

const scale: Summary = {
  header: ['measurement', 'result'],
  parts: {
    switch: (results: readonly SwitchResult[]) =>
      rowsByGroup(
        results,
        ({ from, to }) => `Time lost when scaling from ${from} to ${to} trainers`,
        (name, all) => [
          name,
          list(all, (one) => `${twoDecimals(one.medianSeconds)} s (${one.stateMegabytes} MB state)`),
        ],
      ),
    goodput: (results: readonly GoodputResult[]) =>
      results.map(({ goodput, goodputUndisturbed, recoverySeconds }) => [
        'Share of time spent on new steps, with one trainer killed every 20 s',
        `${percent(goodput)} (${percent(goodputUndisturbed)} without failures); recovery takes ` +
          `${twoDecimals(spreadOf(recoverySeconds).median)} s, at most ${twoDecimals(Math.max(...recoverySeconds))} s`,
      ]),
    outage: (results: readonly OutageResult[]) =>
      results.map(({ what, ratios }) => [
        `Relative throughput while the coordinator is ${caseName(what)}`,
        `${twoDecimals(spreadOf(ratios).median)} (${span(ratios)})`,
      ]),
    'control-plane': (results: readonly ControlPlaneResult[]) =>
      results.map(({ devices, coordinatorCpuMillisecondsPerStep: cpu, announceMilliseconds, changeMilliseconds }) => [
        `${devices} simulated trainers`,
        `${cpu.toFixed(1)} ms of coordinator CPU time and ${grouped(announceMilliseconds.median)} ms for announcements ` +
          `per step; ${twoDecimals(changeMilliseconds.median / 1000)} s to remove a trainer`,
      ]),
    'large-set': (results: readonly LargeSetResult[]) =>
      results.map(({ what, seconds: taken, processes }) => [
        `One million images: \`${what.replace(/,|$/, '`$&')}`,
        `${seconds(taken)}, ${grouped(Math.max(...processes.map(({ peakMegabytes }) => peakMegabytes)))} MB`,
      ]),
    'joined-clips': (results: readonly JoinedClipsResult[]) =>
      results.map(({ what, clips, folderSeconds, tableSeconds }) => [
        `${grouped(clips)} clips in a Kinetics-style table: ${what}`,
        `${seconds(tableSeconds)} (${seconds(folderSeconds)} in class folders)`,
      ]),
    serving: (results: readonly ServingResult[]) =>
      rowsByGroup(
        results,
        ({ network }) => network,
        (name, all) => [
          `\`thaw serve\`, ${name}, ${list(all, ({ atOnce }) => atOnce)} concurrent requests`,
          `${list(all, ({ perSecondRatio }) => twoDecimals(perSecondRatio))} times the throughput of FastAPI with onnxruntime`,
        ],
      ),
  },
};

export const summaries: Readonly<Record<string, Summary>> = {
  accuracy,
  speed,
  'all-reduce': allreduce,
  scale,
};
