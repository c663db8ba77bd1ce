// Generates the benchmark tables of the docs from the result files.
// Each table is followed by the command that reproduces it and the machine it was measured on.

import type { LinkResult } from '../../../bench/allreduce/allreduce-links.ts';
import type { CpuStepResult } from '../../../bench/compile/cpu-step.ts';
import type { GpuStepResult } from '../../../bench/compile/gpu-step.ts';
import type { GpuJobResult, GpuStage } from '../../../bench/gpus/gpu-job.ts';
import { meanOf } from '../../../bench/harness/statistics.ts';
import type { VideoInferenceResult } from '../../../bench/inference/video-inference.ts';
import type { FullSizeResult } from '../../../bench/large-video/full-size/full-size.ts';
import type { LabelReviewResult } from '../../../bench/large-video/full-size/label-review.ts';
import type { TwinsResult } from '../../../bench/large-video/full-size/twins.ts';
import type { PhaseResult } from '../../../bench/large-video/phases.ts';
import type { PublishedResult } from '../../../bench/models/published.ts';
import type { LargeLoraResult } from '../../../bench/quality/large-lora.ts';
import type { CopiesResult } from '../../../bench/video/copies.ts';
import type { CopyAccuracyResult } from '../../../bench/video/copy-accuracy.ts';
import type { HeadSearchResult } from '../../../bench/video/head-search.ts';
import type { TinyCopiesResult } from '../../../bench/video/tiny-copies.ts';
import { type Row, tableOf } from '../markdown-table.ts';
import { found, percent, rowsByGroup, seconds, twoDecimals } from './cells.ts';
import { largeVideoTable, videoPlanTable } from './large-video-table.ts';
import { localStepsTable, multiGpuTable } from './local-steps-tables.ts';
import { monitoringTable } from './monitoring-table.ts';
import { parity } from './parity-table.ts';
import { loraRecipeTable, qualityTable, unfreezingTable, videoLoraTable } from './quality-tables.ts';
import { rooflineTable } from './roofline-table.ts';
import { sourcesText, storedResults } from './stored-results.ts';
import { type Summary, summaries } from './summary-tables.ts';

function each<Result>(header: readonly string[], row: (result: Result) => Row) {
  return (results: readonly Result[]): string => tableOf(header, results.map(row));
}

function linkCase({ hosts, trainersPerHost, topology }: LinkResult): string {
  if (topology === 'broker') return `${hosts}, through the job's broker`;
  return trainersPerHost > 1 ? `${hosts}, with ${trainersPerHost} trainers each` : `${hosts}`;
}

const inferenceCommands = ['predict', 'embed', 'serve'];

/** Each cell has the ratios for the first video and for each further one, followed by Thaw's time for a further one. */
function videoInferenceTable(results: readonly VideoInferenceResult[]): string {
  const cell = ({ videos, thaw, peer }: VideoInferenceResult): string => {
    const further = ({ one, all }: typeof thaw): number => (all - one) / (videos - 1);
    const ratios = [thaw.one / peer.one, further(thaw) / further(peer)].map(twoDecimals);
    return `${ratios.join(', ')} (${further(thaw).toFixed(1)} s)`;
  };
  const rows = rowsByGroup(
    results,
    ({ model, video }) => `${model}, ${video} videos`,
    (name, all) => [name, ...inferenceCommands.map((wanted) => cell(found(all, ({ command }) => command === wanted)))],
  );
  return tableOf(['case', ...inferenceCommands.map((command) => `\`${command}\``)], rows);
}

/** The tables that show one result file, by its name. */
const tables: Readonly<Record<string, (results: readonly never[]) => string>> = {
  quality: qualityTable,
  unfreezing: unfreezingTable,
  'lora-recipe': loraRecipeTable,
  'video-lora': videoLoraTable,
  'large-lora': each<LargeLoraResult>(['method', 'learning rate', 'head', 'after LoRA', 'by seed'], (one) => [
    one.method,
    String(one.settings.rate),
    ...[one.head, one.lora].map((scores) => `${(100 * meanOf(scores)).toFixed(2)}%`),
    one.lora.map((score) => (100 * score).toFixed(1)).join(', '),
  ]),
  'full-size': (results: readonly FullSizeResult[]) =>
    tableOf(
      ['videos', 'phase', 'measured', 'planned', 'longest standstill', 'largest error of the time left'],
      results.flatMap(({ videos, phases, planned }) =>
        phases.map(({ name, seconds, stillSeconds, phaseError }) => [
          videos.toLocaleString('en-US'),
          name,
          ...[seconds, planned.seconds[name], stillSeconds].map((time) =>
            time === undefined ? '–' : `${Math.round(time)} s`,
          ),
          phaseError === null ? '–' : `${Math.round(100 * phaseError)}%`,
        ]),
      ),
    ),
  twins: each<TwinsResult>(
    ['videos', 'twins found', 'other clips matched', 'fingerprints', 'index', 'search'],
    (one) => [
      one.videos.toLocaleString('en-US'),
      `${one.found} of ${one.planted}`,
      `${one.falseMatches} of ${one.heldOut.toLocaleString('en-US')}`,
      ...[one.cpuSeconds.fingerprints, one.cpuSeconds.index, one.cpuSeconds.search].map(
        (time) => `${Math.round(time)} s`,
      ),
    ],
  ),
  'label-review': each<LabelReviewResult>(
    ['videos', 'classes', 'pooling, on all trainers', 'scoring, on one', 'table', 'memory for scoring'],
    (one) => [
      one.videos.toLocaleString('en-US'),
      String(one.classes),
      ...[one.cpuSeconds.pooling, one.cpuSeconds.scoring, one.cpuSeconds.table].map((time) => `${Math.round(time)} s`),
      `${Math.round(one.scoringBytes / 1e6)} MB`,
    ],
  ),
  roofline: rooflineTable,
  'cpu-step': each<CpuStepResult>(
    [
      'V-JEPA 2',
      'PEFT in float32, ms per clip',
      'PEFT with autocast',
      'Thaw in float32',
      'Thaw with bfloat16 (default)',
    ],
    ({ blocks, pixels, peft, thaw }) => [
      `${blocks} blocks at ${pixels} px`,
      peft.float32.toFixed(0),
      ...[peft.bfloat16, thaw.float32, thaw.bfloat16].map((time) => (time ? (time / peft.float32).toFixed(2) : '')),
    ],
  ),
  'gpu-step': each<GpuStepResult>(
    ['method', 'step, ms per clip', 'its CPU time', 'frozen pass', 'libraries'],
    (one) => [
      { eager: 'eager PyTorch', compiled: '`torch.compile`' }[one.method] ?? `Thaw, \`${one.method}\``,
      ...[one.step, one.stepCpu, one.frozen].map((time) => time.toFixed(1)),
      one.libraries,
    ],
  ),
  'gpu-job': each<GpuJobResult>(
    ['job', 'GPU', 'whole job', 'unfreezing starts', 'its last epoch', 'busy in extraction', 'busy in unfreezing'],
    ({ job, gpu, seconds: whole, stages, phases }) => {
      const last = stages.at(-1) as GpuStage;
      const busy = ['Extracting', `Training ${last.name}`].map((name) => found(phases, ({ phase }) => phase === name));
      return [
        `\`${job}\``,
        gpu,
        ...[whole, last.startSeconds, last.epochSeconds.at(-1) as number].map(seconds),
        ...busy.map(({ gpuBusy, bottleneck }) => `${percent(gpuBusy)} (${bottleneck})`),
      ];
    },
  ),
  'large-video': largeVideoTable,
  'video-plan': videoPlanTable,
  phases: each<PhaseResult>(['phase', 'planned', 'measured', 'planned / measured'], (one) => [
    one.phase,
    `${Math.round(one.plannedSeconds)} s`,
    `${Math.round(one.seconds)} s`,
    (one.plannedSeconds / one.seconds).toFixed(2),
  ]),
  copies: each<CopiesResult>(['per clip', 'CPU time in extraction', 'in a LoRA epoch', 'stored'], (one) => [
    one.readsCopies ? 'compact copies' : 'originals',
    ...[one.passSeconds, one.epochSeconds].map((time) => `${Math.round(1000 * time)} ms`),
    `${Math.round(one.storedBytes / 1000)} kB`,
  ]),
  'copies-tiny': each<TinyCopiesResult>(
    ['CPU time per clip', 'one clip per run', 'shared runs', 'ratio'],
    ({ work, aloneSeconds, sharedSeconds }) => [
      work,
      ...[aloneSeconds, sharedSeconds].map((time) => `${(1000 * time).toFixed(1)} ms`),
      twoDecimals(sharedSeconds / aloneSeconds),
    ],
  ),
  'head-search': each<HeadSearchResult>(
    ['pooling', 'features', 'Thaw', 'NumPy', 'ratio', 'accuracy', "NumPy's accuracy"],
    ({ pooling, features, thaw, numpy }) => [
      `\`${pooling}\``,
      features.toLocaleString('en-US'),
      ...[thaw, numpy].map(({ seconds }) => `${seconds.toFixed(1)} s`),
      twoDecimals(thaw.seconds / numpy.seconds),
      ...[thaw, numpy].map(({ accuracy }) => `${(100 * accuracy).toFixed(2)}%`),
    ],
  ),
  'copy-accuracy': each<CopyAccuracyResult>(
    ['dataset', 'clips', 'originals', 'trained on copies'],
    ({ dataset, clips, originals, copies }) => [
      dataset,
      clips,
      ...[originals, copies].map((share) => `${(100 * share).toFixed(1)}%`),
    ],
  ),
  monitoring: monitoringTable,
  'multi-gpu': multiGpuTable,
  'video-inference': videoInferenceTable,
  'local-steps': localStepsTable,
  published: (results: readonly PublishedResult[]) =>
    tableOf(
      ['model', 'logit difference, 20 images', 'loss difference, 60 steps', 'frozen pass, ratio', 'step, ratio'],
      results.flatMap(({ name, logitDifference, training }) => {
        if (!training) return [];
        const model = name.replace(/^timm\/(\w+).*/, '$1');
        const loss = `${(100 * training.lossDifference).toPrecision(1)}%`;
        const ratios = [training.frozenRatio, training.stepRatio].map(twoDecimals);
        return [[`\`${model}\``, logitDifference.toExponential(1), loss, ...ratios]];
      }),
    ),
  'allreduce-links': (results: readonly LinkResult[]) =>
    tableOf(
      ['hosts', 'Thaw', 'ratio to Gloo', 'with `int16`', 'bytes on the busiest link, relative to a ring'],
      rowsByGroup(results, linkCase, (name, all) => {
        const [plain, short] = [32, 16].map((wanted) => all.find(({ bits }) => bits === wanted));
        const gloo = plain?.glooSeconds ?? Number.NaN;
        const ratio = (one?: LinkResult) => (one ? twoDecimals(one.seconds / gloo) : '');
        return [
          name,

          `${twoDecimals(plain?.seconds ?? Number.NaN)} s`,
          ratio(plain),
          ratio(short),
          twoDecimals(plain?.bytesToRing ?? Number.NaN),
        ];
      }),
    ),
};

/** Returns every table with its marker name, such as `benchmark quality`. */
export async function benchmarkTables(root: string): Promise<(readonly [string, string])[]> {
  const single = Object.entries(tables).map(async ([name, table]) => {
    const file = await storedResults(root, name);
    return [`benchmark ${name}`, `${table(file.results)}\n${sourcesText([file])}`] as const;
  });
  const combined = Object.entries({ ...summaries, parity }).map(
    async ([name, summary]) => [`benchmarks of ${name}`, await summaryText(root, summary)] as const,
  );
  return Promise.all([...single, ...combined]);
}

async function summaryText(root: string, { header, parts }: Summary): Promise<string> {
  const read = await Promise.all(
    Object.entries(parts).map(async ([name, rows]) => ({ rows, file: await storedResults(root, name) })),
  );
  const all = read.flatMap(({ rows, file }) => rows(file.results));
  return `${tableOf(header, all)}\n${sourcesText(read.map(({ file }) => file))}`;
}
