// The command `thaw plan JOB`, which shows a job's stages and estimates their cost without training.

import { classSummary } from '@thaw/common/data/class-counts.ts';
import { writeManifest } from '@thaw/common/data/manifest-file.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import {
  bytesText,
  durationText,
  groupedText,
  linkSpeedText,
  plural,
  secondsText,
  shortText,
} from '@thaw/common/text/number-text.ts';
import { measureJob } from '@thaw/inference/process/inference-process.ts';
import type { ClipCost } from '@thaw/plan/clip-costs.ts';
import { relativeSpeedOf, slowdownsOf } from '@thaw/plan/device-profile.ts';
import { explainJob, sideEffects } from '@thaw/plan/explain-job.ts';
import { plannedCacheWarnings } from '@thaw/plan/feature-space.ts';
import { gpuReserveBytes } from '@thaw/plan/gpu-batches.ts';
import { decodeSecondsOf } from '@thaw/plan/gpu-feeding.ts';
import { gpuScaling } from '@thaw/plan/gpu-scaling.ts';
import { gpuStepCosts } from '@thaw/plan/gpu-step-time.ts';
import { measureDecoding } from '@thaw/plan/measure-decoding.ts';
import type { PlanSummary, StageSummary } from '@thaw/plan/plan-summary.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { unfreezingCost, unfreezingText } from '@thaw/plan/unfreezing-cost.ts';
import { gpuProfiles } from '@thaw/schedule/cost-constants.ts';
import type { MeasuredTimes } from '@thaw/schedule/scale-estimate.ts';
import { defaultTopology } from '@thaw/schedule/step-time.ts';
import { testViewsText } from '@thaw/tasks/modalities/test-views.ts';
import { modalityOf, nounOf } from '@thaw/tasks/tasks.ts';
import { ensureEngine } from '@thaw/terminal/command/ensure-components.ts';
import {
  addFieldOptions,
  type FieldOptions,
  fieldOverrides,
  linkSpeed,
  positiveInteger,
} from '@thaw/terminal/command/options.ts';
import { availableGpus } from '@thaw/terminal/command/trainer-gpus.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { wrapText } from '@thaw/terminal/display-width.ts';
import { defaultColumns } from '@thaw/terminal/text-columns.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command, Option } from 'commander';
import type { Gpu } from '../../packages/setup/gpus.mjs';
import { explanationText } from '../planning/explain-text.ts';
import { batchLines, feedingLines } from '../planning/gpu-advice-lines.ts';
import { gpuScalingLines } from '../planning/gpu-scaling-lines.ts';
import { scaleLines, scaleSummary } from '../planning/scale-text.ts';
import { stepTimeLines, stepTimes } from '../planning/step-times.ts';
import { strategyLines } from '../planning/strategy-lines.ts';
import { planSummary } from '../planning/summarize-plan.ts';
import { planSweep } from '../sweep/plan-sweep.ts';
import { isForSweep } from '../sweep/sweep-command.ts';
import { announceIfSlow } from '../view/announce-if-slow.ts';
import { gpuHardware } from './gpu-hardware.ts';
import { parseFile, prepareFile } from './prepare-file.ts';

interface PlanOptions extends FieldOptions {
  readonly trainers?: number;
  /** Bits per second. */
  readonly linkSpeed: number;
  readonly trainersPerNode: number;
  readonly coresPerTrainer?: number;
  readonly gpuModel?: string;
  readonly insecurePlaintext: boolean;
  readonly folds?: number;
  readonly measure: boolean;
  readonly explain: boolean;
  readonly json: boolean;
}

export function planCommand(world: World): Command {
  const command = new Command('plan')
    .description("estimate a job's time, memory and GPU memory by stage")
    .argument('<job>', 'job file (YAML)')
    .option('--trainers <n>', 'plan for this many trainers', positiveInteger)
    .addOption(
      new Option('--link-speed <speed>', "each node's network bandwidth, such as 10Gbit")
        .argParser(linkSpeed)
        .default(defaultTopology.linkBitsPerSecond, linkSpeedText(defaultTopology.linkBitsPerSecond)),
    )
    .option('--trainers-per-node <n>', 'trainers (GPUs) on each node', positiveInteger, defaultTopology.trainersPerNode)
    .option(
      '--cores-per-trainer <n>',
      `CPU cores for each trainer (default: this machine's cores per GPU, or ${defaultTopology.coresPerTrainer})`,
      positiveInteger,
    )
    .addOption(
      new Option(
        '--gpu-model <model>',
        "the GPU whose speed to assume (default: this machine's, or else a100)",
      ).choices(Object.keys(gpuProfiles)),
    )
    .option('--insecure-plaintext', 'assume connections between nodes without TLS', false)
    .option('--folds <n>', 'plan a cross-validation with this many folds', positiveInteger)
    .option('--measure', 'time a few samples and estimate the speedup from more trainers', false)
    .option('--explain', 'list the values that affect the weights, with their rules and fields', false)
    .option('--json', 'print JSON', false)
    .action(async (job: string, options: PlanOptions) => {
      if (options.explain) return explain(world, job, options);
      if (await isForSweep(world, job, options)) {
        const { text, ...plan } = await planSweep(world, job, {
          set: fieldOverrides(options),
          folds: options.folds,
          ...(options.measure && {
            paceOf: async (prepared) => relativeSpeedOf(prepared, await measured(world, prepared)),
          }),
        });
        return void writeText(world.stdout, options.json ? `${JSON.stringify(plan, null, 2)}\n` : text);
      }
      const read = await prepareFile(world, job, {
        overrides: { trainers: options.trainers },
        set: fieldOverrides(options),
      });
      const prepared = await withDecodeSeconds(world, read, options);
      const times = options.measure ? await measured(world, prepared) : null;
      const warnings = [
        ...(prepared.plan.warnings ?? []),
        ...plannedCacheWarnings(prepared, world.cacheDirectory),
        ...sideEffects(prepared),
      ];
      const { json, text } = planOf(
        { ...prepared, plan: { ...prepared.plan, warnings } },
        { options, times, env: world.env },
      );
      writeText(world.stdout, options.json ? `${JSON.stringify(json, null, 2)}\n` : text);
    });
  return addFieldOptions(command);
}

async function explain(world: World, job: string, options: PlanOptions): Promise<void> {
  if (await isForSweep(world, job, options))
    throw new ThawError('NotSupported', `${job}: found a sweep or --folds; --explain expects a single job`);
  const prepared = await prepareFile(world, job, { set: fieldOverrides(options) });
  const { trace = [] } = prepared;
  const values = explainJob(prepared, (await parseFile(world, job, options)).given);
  const rules = trace.filter(({ changed }) => changed.length > 0).map(({ rule }) => rule);
  const explanation = { values, rules, sideEffects: sideEffects(prepared) };
  writeText(world.stdout, options.json ? `${JSON.stringify(explanation, null, 2)}\n` : explanationText(explanation));
}

interface PlanInputs {
  readonly options: PlanOptions;
  /** The result of --measure. */
  readonly times: MeasuredTimes | null;
  readonly env: NodeJS.ProcessEnv;
}

function planOf(given: PreparedJob, { options, times, env }: PlanInputs): { json: object; text: string } {
  const hasGpus = given.job.trainers.gpus > 0;
  const gpus = hasGpus ? availableGpus(env) : [];
  const model = options.gpuModel ?? gpus[0]?.name.toLowerCase() ?? '';
  const [, gpuProfile] = Object.entries(gpuProfiles).find(([name]) => model.includes(name)) ?? [];
  const prepared = { ...given, gpuProfile };
  const { linkSpeed: linkBitsPerSecond, trainersPerNode, coresPerTrainer, insecurePlaintext } = options;
  const hardware = {
    ...gpuHardware(gpus, { linkBitsPerSecond, trainersPerNode, coresPerTrainer, hasTls: !insecurePlaintext }),
    ...(options.gpuModel && { gpu: gpuProfile }),
    slowdowns: hasGpus && times ? slowdownsOf(prepared, times.stages) : undefined,
  };
  const { gpu, topology } = hardware;
  const plan = planSummary(prepared, times ? relativeSpeedOf(prepared, times) : undefined, gpu, topology);
  const steps = stepTimes(plan, (index, trainers) =>
    hasGpus ? gpuStepCosts(prepared, index, hardware)(trainers) : (times ?? prepared.plan.usualTimes)?.stages[index],
  );
  const scaling = hasGpus ? gpuScaling(prepared, hardware) : null;
  const scale = times && scaleSummary(plan, times, prepared.plan.autoscaleMax ?? prepared.plan.trainersMax);
  const unfreezing = unfreezingCost(prepared, hardware);
  const lines = [
    ...(scaling ? gpuScalingLines(scaling, topology, prepared.hasPreset === true) : stepTimeLines(steps, topology)),
    ...(scale && !scaling ? scaleLines(scale) : []),
    ...(unfreezing ? ['', ...wrapText(unfreezingText(unfreezing), defaultColumns)] : []),
  ];
  return {
    json: {
      ...plan,
      stepTimes: steps,
      ...(scaling && { gpuScaling: scaling }),
      ...(scale && { scale }),
      ...(unfreezing && { unfreezing }),
    },
    text: `${printedPlan(plan, nounOf(prepared.job.task), gpus[0])}${lines.join('\n')}\n`,
  };
}

/** Decodes a few videos of a GPU job, and the remote samples that `--measure` cannot read as a trainer does. */
async function withDecodeSeconds(world: World, prepared: PreparedJob, { measure }: PlanOptions): Promise<PreparedJob> {
  const { job, remote } = prepared;
  const { opensFiles, canBeInline } = modalityOf(job.task);
  if (!(opensFiles && job.trainers.gpus > 0) && !(measure && remote && !canBeInline)) return prepared;
  const decode = () => measureDecoding(prepared, () => performance.now());
  return { ...prepared, ...(await announceIfSlow(world, 'decoding a few samples', decode)) };
}

async function measured(world: World, prepared: PreparedJob): Promise<MeasuredTimes> {
  const { job, graph, weights, manifest, dataRoot, remote } = prepared;
  const readSeconds = remote && (prepared.copySeconds?.making ?? decodeSecondsOf(prepared) ?? 0);
  await ensureEngine(job.trainers, world.env);
  const measuring = 'measuring: timing a few samples in each stage';
  return announceIfSlow(world, measuring, () =>
    measureJob({ job, graph, weights, manifest: writeManifest(manifest), dataRoot, readSeconds }, world.env),
  );
}

const listedLayersMax = 6;

/** Formats the plan. `noun` names one sample, and `gpu` is this machine's GPU. */
export function printedPlan(plan: PlanSummary, noun: string, gpu: Gpu | null = null): string {
  const { model, data, trainers, warnings } = plan;
  const { train, validation, test } = data.samples;
  const each = data.pace ? ` ${noun}s of ${groupedText(data.pace.ofSample)} ${data.pace.unit}` : '';
  const splits = `${train} train / ${validation} validation / ${test} test${each}`;
  const lines = [
    `${plan.name}  ${plan.jobDigest}`,
    `model   ${model.source}, ${groupedText(model.parameters)} parameters`,
    `data    ${[data.source, ...classSummary(data.classSamples), splits].join(', ')}, ${plural(data.shards, 'shard')}`,
    ...(data.differentViews > 1
      ? [`views   ${data.differentViews} augmented views per training sample: ${viewsCost}`]
      : []),
    ...testViewsRow(plan),
    ...windowsRow(plan),
    ...clipsRow(plan),
    ...headSearchRows(plan),
    ...nextBlocksRow(plan),
    ...previousTaskRow(plan),
    `trainers ${trainers}, each with ${resourcesText(plan.trainer)}`,
    ...gpuRows(plan, gpu),
    ...(plan.gpuFeeding ? feedingLines(plan.gpuFeeding, plan.data.windows ? 'clip' : noun) : []),
    ...(plan.gpuBatches ? batchLines(plan.gpuBatches, data.shards) : []),
    ...(plan.seconds === null
      ? []
      : [`time    about ${secondsText(plan.seconds)}, less if stages stop early or are cached`]),
    ...(plan.seconds !== null && plan.clips ? [`        ${decodingCost}`] : []),
    ...warnings.map((warning) => `warning: ${warning}`),
    ...plan.stages.flatMap((stage, index) => ['', ...printedStage(stage, { index, trainers, noun })]),
    ...strategyLines(plan.ways, trainers, plan.topology),
  ];
  return `${lines.join('\n')}\n`;
}

function resourcesText({ processors, memoryBytes, scratchBytes }: PlanSummary['trainer']): string {
  return `${plural(processors, 'CPU core')}, ${bytesText(memoryBytes)} of memory and ${bytesText(scratchBytes)} of disk`;
}

function gpuRows({ gpuMemoryBytes: bytes, compilation }: PlanSummary, gpu: Gpu | null): string[] {
  if (bytes === undefined) return [];
  const row = `GPU     about ${bytesText(bytes)} of memory for tensors; allow ${bytesText(gpuReserveBytes)} more for CUDA`;
  const fallback = compilation && bytesText(compilation.fallbackGpuMemoryBytes);
  const rows = fallback
    ? [row, `        a lower bound for the compiled model; ${fallback} if it has to run op by op`]
    : [row];
  if (!gpu?.memoryBytes || bytes + gpuReserveBytes <= gpu.memoryBytes) return rows;
  const remedy = 'lower train.microBatch and raise data.shards, unfreeze fewer layers, or use adapters';
  return [...rows, `warning: the ${gpu.name} of this machine has only ${bytesText(gpu.memoryBytes)}; ${remedy}`];
}

const decodingCost = 'excludes decoding, which may dominate for large frames; --measure times it';
const viewsCost = 'each is decoded, run through the frozen layers and cached; see data.views';

function testViewsRow({ testViews: views }: PlanSummary): string[] {
  if (!views) return [];
  const costs = [
    `${groupedText(views.rows)} forward passes`,
    ...(views.seconds === null ? [] : [`${secondsText(views.seconds)} on one trainer`]),
    ...(views.cacheBytes > 0 ? [`${bytesText(views.cacheBytes)} in the cache`] : []),
  ];
  return [`test    ${testViewsText(views)} of each sample: ${costs.join(', ')}`];
}

/** Reports the total duration of untrimmed videos, and how many clips form one sample of the `data` row. */
function windowsRow({ data: { windows } }: PlanSummary): string[] {
  if (!windows) return [];
  const { train, validation, test, seconds, ofSample } = windows;
  const all = train + validation + test;
  const clipsText = `${groupedText(all)} clips of ${secondsText(seconds)}`;
  return [
    `videos  ${durationText(all * seconds)} in total, split into ${clipsText}; a sample is ${ofSample} consecutive clips`,
  ];
}

/** Reports the compute time per clip, and how it grows with more frames or a higher resolution. */
function clipsRow({ clips: [configured, longer, larger] = [] }: PlanSummary): string[] {
  if (!configured || !longer || !larger) return [];
  const sizeOf = ({ width, height }: ClipCost): string => `${width} x ${height}`;
  const each = `${configured.frames} frames of ${sizeOf(configured)}, ${secondsText(configured.seconds)} per clip on one trainer`;
  const more = `${secondsText(longer.seconds)} with ${longer.frames} frames, ${secondsText(larger.seconds)} with ${sizeOf(larger)} pixels`;
  return [`clips   ${each}; ${more}`];
}

function headSearchRows({ headSearch }: PlanSummary): string[] {
  if (!headSearch) return [];
  const { cuts, poolings, samples } = headSearch;
  const compared = `${plural(cuts.length, 'depth')} x ${plural(poolings.length, 'pooling')}`;
  return [
    `head    chosen from ${compared} by cross-validation on ${plural(samples, 'clip')}`,
    ...(cuts.length > 1 ? ['        the estimates are for the whole backbone; fewer blocks cost less'] : []),
  ];
}

/** Suggests caching an additional boundary, so that a later job need not decode the videos again. */
function nextBlocksRow({ nextBlocks: next }: PlanSummary): string[] {
  if (!next) return [];
  const field = `trainers.cache.alsoFor: [["${next.join('", "')}"]]`;
  return [`later   a job that also trains ${next.at(-1)} must decode all videos again, unless this job sets ${field}`];
}

function previousTaskRow({ oldTask }: PlanSummary): string[] {
  if (!oldTask) return [];
  const { source, samples, classes, maxDrop, onExceed } = oldTask;
  const rule =
    maxDrop === null
      ? ', monitored only'
      : `; a stage ${onExceed === 'stop' ? 'ends' : 'is rolled back'} when accuracy falls by more than ${shortText(100 * maxDrop)} points`;
  return [`previous task ${source}, ${samples} samples of ${classes} classes${rule}`];
}

interface StageContext {
  readonly index: number;
  readonly trainers: number;
  readonly noun: string;
}

function printedStage(stage: StageSummary, { index, trainers, noun }: StageContext): string[] {
  const row = (name: string, value: string): string => `   ${name.padEnd(13)}${value}`;
  const { trainableLayers: layers } = stage;
  const shownLayers = layers.length > listedLayersMax ? layers.slice(-listedLayersMax) : layers;
  const more =
    layers.length > shownLayers.length ? [`… ${plural(layers.length - shownLayers.length, 'earlier layer')}`] : [];
  return [
    `${index + 1}. ${stage.name}  trains ${stage.select.join(', ')}`,
    ...(stage.isFallback ? [row('runs', 'only if the stage before it is rolled back; the estimates exclude it')] : []),
    ...(stage.samples
      ? [row('samples', `${stage.samples.train} for training, ${stage.samples.validation} for validation`)]
      : []),
    ...(stage.ranked ? [row('blocks', rankedText(stage.ranked))] : []),
    row('parameters', parametersText(stage)),
    row(
      'steps',
      `at most ${stage.stepsMax} (${plural(stage.epochsMax, 'epoch')} of ${stage.stepsPerEpoch}), ${plural(stage.globalBatch, noun)} each`,
    ),
    row('optimizer', `${stage.optimizer}, learning rate ${shortText(stage.learningRate)}`),
    row('batchNorm', statisticsText(stage)),
    ...(stage.freshViews ? [row('views', `new in every epoch, and not cached: ${stage.freshViews.join(', ')}`)] : []),
    ...(stage.copies ? [row('input', copiesText(stage.copies))] : []),
    ...(stage.freshViews || stage.copies ? [] : [row('boundary', boundaryText(stage, noun))]),
    ...(stage.cacheBytes > 0 && !stage.freshViews ? [row('features', featuresText(stage))] : []),
    row('gradient', gradientText(stage, trainers)),
    row('memory', `about ${bytesText(stage.trainerBytesAtMin)} per trainer at trainers.min`),
    ...(stage.gpuMemoryBytes === undefined ? [] : [row('GPU memory', `about ${bytesText(stage.gpuMemoryBytes)}`)]),
    ...[...more, ...shownLayers].map((layer, i) => row(i === 0 ? 'layers' : '', layer)),
  ];
}

function gradientText(
  { ranked, gradientBytes, localSteps, brokerBytesPerStep }: StageSummary,
  trainers: number,
): string {
  const [often, each] = localSteps === 1 ? ['per step', ''] : [`per ${localSteps} steps`, '/step'];
  const traffic = `between machines ${bytesText(brokerBytesPerStep)}${each} at ${plural(trainers, 'trainer')}`;
  return `${ranked ? 'at most ' : ''}${bytesText(gradientBytes)} ${often}; ${traffic}`;
}

function statisticsText({ batchNorm, statisticsLayers }: StageSummary): string {
  const layers = plural(statisticsLayers, 'layer');
  switch (batchNorm) {
    case 'frozen':
      return batchNorm;
    case 'adapt':
      return `adapt: running statistics of ${layers} are first recomputed on the training set`;
    case 'train':
      return `train: running statistics of ${layers} are updated`;
  }
}

function rankedText({ blocks, measuredAfter }: NonNullable<StageSummary['ranked']>): string {
  const which = blocks === 1 ? 'the one' : `the ${blocks}`;
  return `${which} with the largest gradient-to-weight ratio, measured after stage "${measuredAfter}"`;
}

function parametersText({ ranked, trainableParameters, frozenParameters }: StageSummary): string {
  const from = ranked ? `${groupedText(ranked.parametersMin)} to ` : '';
  const least = ranked ? 'at least ' : '';
  return `${from}${groupedText(trainableParameters)} trainable, ${least}${groupedText(frozenParameters)} frozen`;
}

function boundaryText({ ranked, boundary, boundaryBytesPerSample }: StageSummary, noun: string): string {
  if (ranked) return 'depends on the selected blocks; the frozen prefix is computed once';
  return `${boundary.join(', ')}: ${bytesText(boundaryBytesPerSample)} per ${noun}, computed once`;
}

function copiesText({ bytesPerSample, cacheBytes }: NonNullable<StageSummary['copies']>): string {
  return `compact copies: ${bytesText(bytesPerSample)} per clip, ${bytesText(cacheBytes)} in the cache`;
}

function featuresText({ cacheBytes, storedBefore, epochsMax, viewsMet }: StageSummary): string {
  const cached = `${bytesText(cacheBytes)} in the cache`;
  if (storedBefore) return `${cached}, stored by an earlier stage: no frozen layer runs`;
  const runs = viewsMet === 1 ? 'once' : `${viewsMet} times, once per view,`;
  return `${cached}: frozen layers run ${runs} instead of in each of up to ${plural(epochsMax, 'epoch')}`;
}
