// Tables that collect the main results of several benchmarks.

import { sumOf } from '@thaw/common/data/sum.ts';
import type { AllreduceResult } from '../../../bench/allreduce/allreduce.ts';
import type { CpuResult } from '../../../bench/allreduce/allreduce-cpu.ts';
import type { MemoryResult } from '../../../bench/chat/memory.ts';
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
import type { ActionResult } from '../../../bench/video/action-detection.ts';
import type { DecodingResult } from '../../../bench/video/decoding.ts';
import type { Row } from '../markdown-table.ts';
import { caseName, found, gigabytes, grouped, percent, rowsByGroup, seconds, twoDecimals } from './cells.ts';

export interface Summary {
  readonly header: readonly string[];
  /** The rows from each result file, by its name. */
  readonly parts: Readonly<Record<string, (results: readonly never[]) => readonly Row[]>>;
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
        `${title}, ${grouped(samples)} samples`,
        percentage(meanOf(thaw)),
        `${percentage(meanOf(transformers))} (transformers)`,
      ]),
    sft: (results: readonly SftResult[]) => {
      const [thaw, trl] = sftMeans(results, 'loss');
      return [['Chat (test loss, lower is better), SmolLM2', thaw.toFixed(3), `${trl.toFixed(3)} (TRL)`]];
    },
    rcnn: (results: readonly RcnnResult[]) =>
      results.map(({ example, scores }) => {
        const of = (start: string) =>
          Object.entries(scores).flatMap(([method, { map }]) => (method.startsWith(start) ? [percentage(map)] : []));
        const baseline = `${of('torchvision').join(' and ')} (torchvision)`;
        return [`\`examples/${example}.yaml\` (mAP)`, found(of('Thaw'), () => true), baseline];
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
  name,
  twoDecimals(thaw / baseline),
];

const speed: Summary = {
  header: ['work', 'Thaw', 'baseline', 'ratio'],
  parts: {
    'time-to-result': (results: readonly TimeToResult[]) =>
      results.map(({ network, size, thawSeconds, peerSeconds }) =>
        timed(`${network} at ${size} px, whole job (wall time)`, thawSeconds, peerSeconds, 'PyTorch DDP'),
      ),
    sft: (results: readonly SftResult[]) => [
      timed('SmolLM2-135M with LoRA, one step', ...sftMeans(results, 'stepSeconds'), 'TRL'),
    ],
    'frozen-pass': (results: readonly FrozenPassResult[]) =>
      results.map(({ title, texts, meanTokens, thawSeconds, peerSeconds }) => {
        const size = `${grouped(texts)} texts of ${grouped(meanTokens)} tokens`;
        return timed(`MiniLM features of ${title}, ${size}`, thawSeconds, peerSeconds, 'transformers');
      }),
    decoding: (results: readonly DecodingResult[]) =>
      results.map(({ video, side, clipsPerSecond: { Thaw, PyAV, torchcodec } }) => {
        const [name, peer] = PyAV.median > torchcodec.median ? ['PyAV', PyAV] : ['torchcodec', torchcodec];
        const title = `Decoding ${video.replace(' x ', 'x')} to ${side} px`;
        return timed(title, 1 / Thaw.median, 1 / peer.median, name);
      }),
    search: (results: readonly CommandResult[]) => {
      const time = (start: string) => found(results, ({ command }) => command.startsWith(start)).cpuSeconds;
      return ['npy', 'parquet'].map((format) => {
        const title = `\`thaw nearest\` in a \`.${format}\` file`;
        return timed(title, time(`thaw nearest drawn.${format} row-`), time('numpy'), 'NumPy');
      });
    },
  },
};

const engines: Summary = {
  header: speed.header,
  parts: {
    engines: (results: readonly EngineResult[]) =>
      results.map(({ work, milliseconds: { wasm, tensorflow } }) =>
        timed(`\`wasm\` engine, ${caseName(work)}`, wasm.median / 1000, tensorflow.median / 1000, '`tensorflow`'),
      ),
  },
};

const transports = { memory: 'shared memory', broker: 'the broker', int16: 'the broker with `int16`' } as const;

const allreduce: Summary = {
  header: ['measurement', 'Thaw', 'baseline'],
  parts: {
    'allreduce-cpu': (results: readonly CpuResult[]) =>
      results.map(({ hosts, isSecured, thaw: { trainer, server }, ratio }) => [
        `CPU time per GB, ${hosts} hosts ${isSecured ? 'with' : 'without'} TLS`,
        `${twoDecimals(trainer + server)} s`,
        `${twoDecimals((trainer + server) / ratio)} s (floor)`,
      ]),

    allreduce: (results: readonly AllreduceResult[]) =>
      Object.entries(transports).map(([wanted, name]) => {
        const own = results.filter(({ way }) => way === wanted);
        return [
          `One machine's throughput through ${name}`,
          twoDecimals(spreadOf(own.map(({ ratioToGloo }) => ratioToGloo)).median),
          '1 (Gloo)',
        ];
      }),
  },
};

const recovery: Summary = {
  header: ['measurement', 'Thaw', 'baseline'],
  parts: {
    switch: (results: readonly SwitchResult[]) =>
      results
        .filter(({ stateMegabytes }) => stateMegabytes === 100)
        .map(({ from, to, medianSeconds }) => [
          `Time lost when scaling from ${from} to ${to} trainers`,
          `${twoDecimals(medianSeconds)} s`,
          '',
        ]),
    goodput: (results: readonly GoodputResult[]) =>
      results.flatMap(({ goodput, goodputUndisturbed, recoverySeconds }) => [
        [
          'Share of time spent on new steps, with one trainer killed every 20 s',
          percent(goodput),
          `${percent(goodputUndisturbed)} (no failures)`,
        ],
        ['Longest recovery from those failures', `${twoDecimals(Math.max(...recoverySeconds))} s`, ''],
      ]),
    outage: (results: readonly OutageResult[]) =>
      results.map(({ what, ratios }) => [
        `Median throughput while the coordinator is ${caseName(what)}`,
        twoDecimals(spreadOf(ratios).median),
        '1 (no failures)',
      ]),
  },
};

const scale: Summary = {
  header: ['measurement', 'Thaw', 'baseline'],
  parts: {
    'control-plane': (results: readonly ControlPlaneResult[]) => {
      const [few, many] = [8, 256].map((count) => found(results, ({ devices }) => devices === count));
      const row = (title: string, cell: (result: ControlPlaneResult) => number) => [
        `${title}, 256 trainers`,
        many ? `${grouped(cell(many))} ms` : '',
        few ? `${grouped(cell(few))} ms (eight trainers)` : '',
      ];
      return [
        row("Coordinator's CPU time per step", (one) => one.coordinatorCpuMillisecondsPerStep),
        row('Announcements per step', (one) => one.announceMilliseconds.median),
        row('Time to remove a trainer', (one) => one.changeMilliseconds.median),
      ];
    },
    'large-set': (all: readonly LargeSetResult[]) => {
      const [results, videos] = [all.filter((one) => !one.videos), all.filter((one) => one.videos)];
      const peaksOf = ({ processes }: LargeSetResult): number[] => processes.map(({ peakMegabytes }) => peakMegabytes);
      return [
        ...results.map((one) => [`1,000,000 images: \`${one.what.replace(/,|$/, '`$&')}`, seconds(one.seconds), '']),
        ...(results.length > 0
          ? [['1,000,000 images: peak memory of a process', `${grouped(Math.max(...results.flatMap(peaksOf)))} MB`, '']]
          : []),
        ...videos.map((one) => [
          `${grouped(Number(one.videos))} videos in a bucket: peak memory, ${one.what}`,
          `${grouped(sumOf(peaksOf(one)))} MB`,
          '',
        ]),
      ];
    },
    'joined-clips': (results: readonly JoinedClipsResult[]) =>
      results.map(({ what, clips, folderSeconds, tableSeconds }) => [
        `${grouped(clips)} clips in a table: ${what}`,
        seconds(tableSeconds),
        `${seconds(folderSeconds)} (class folders)`,
      ]),
    memory: (results: readonly (MemoryResult & { readonly name: string })[]) =>
      results.map(({ name, isLimited, weightsBytes, trainerBytes, cpuSeconds }) => {
        const job = `${name === 'adapters' ? 'LoRA' : 'Last block'} of a ${gigabytes(weightsBytes)} model`;
        return [
          `${job}${isLimited ? ' under a memory limit' : ''}`,
          `${gigabytes(trainerBytes)}, ${seconds(cpuSeconds)}`,
          '',
        ];
      }),
    serving: (results: readonly ServingResult[]) =>
      rowsByGroup(
        results.filter(({ atOnce }) => atOnce !== 8),
        ({ network }) => network,
        (network, all) => [
          `\`thaw serve\`, ${network}, concurrency ${all.map(({ atOnce }) => atOnce).join(' and ')}`,
          all.map(({ perSecondRatio }) => twoDecimals(perSecondRatio)).join(' and '),
          '1 (FastAPI)',
        ],
      ),
  },
};

export const summaries: Readonly<Record<string, Summary>> = {
  accuracy,
  speed,
  engines,
  'all-reduce': allreduce,
  recovery,
  scale,
};
