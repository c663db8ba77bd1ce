// The command `thaw plan JOB`, which says what a job will do and take, stage by stage, without starting anything.

import { classWords } from '@thaw/common/data/class-counts.ts';
import { writeManifest } from '@thaw/common/data/manifest-file.ts';
import { testViewsText } from '@thaw/common/modalities/test-views.ts';
import type { MeasuredTimes } from '@thaw/common/schedule/scale-estimate.ts';
import { nounOf } from '@thaw/common/tasks.ts';
import { bytesText, durationText, plural, secondsText, shortText } from '@thaw/common/text/number-text.ts';
import { type PlanSummary, planSummary, type StageSummary } from '@thaw/coordinator/plan-summary.ts';
import type { ClipCost } from '@thaw/plan/clip-costs.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { paceOf } from '@thaw/plan/usual-times.ts';
import { measureJob } from '@thaw/trainer/inference/inference-process.ts';
import { Command } from 'commander';
import type { Gpu } from '../../setup/gpus.mjs';
import { addFieldOptions, type FieldOptions, fieldsOf, wholeNumber } from '../arguments/options.ts';
import { scaleLines, scaleSummary } from '../inference/scale-text.ts';
import { wayLines } from '../inference/way-lines.ts';
import { needEngine } from '../processes/needed-parts.ts';
import { availableGpu } from '../processes/trainer-gpus.ts';
import { planSweep } from '../sweep/plan-sweep.ts';
import { isForSweep } from '../sweep/sweep-command.ts';
import { groupedText } from '../view/number-text.ts';
import { saidIfSlow } from '../view/said-if-slow.ts';
import { writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';
import { prepareFile, requireLocalData } from './prepare-file.ts';

interface PlanOptions extends FieldOptions {
  readonly trainers?: number;
  readonly folds?: number;
  readonly measure: boolean;
  readonly json: boolean;
}

export function planCommand(world: World): Command {
  const command = new Command('plan')
    .description('show what a job will do: stages, tensors, bytes, memory')
    .argument('<job>', 'job file (YAML)')
    .option('--trainers <n>', 'plan for this many trainers', wholeNumber)
    .option('--folds <n>', 'plan a cross-validation with so many folds', wholeNumber)
    .option('--measure', 'run a few samples, and say what more trainers would bring', false)
    .option('--json', 'as JSON', false)
    .action(async (job: string, options: PlanOptions) => {
      if (await isForSweep(world, job, options)) {
        const { text, ...plan } = await planSweep(world, job, {
          ...{ set: fieldsOf(options), folds: options.folds },
          ...(options.measure && {
            paceOf: async (prepared) => {
              requireLocalData(job, prepared, 'samples are measured');
              return paceOf(prepared, await measured(world, prepared));
            },
          }),
        });
        return void writeText(world.stdout, options.json ? `${JSON.stringify(plan, null, 2)}\n` : text);
      }
      const prepared = await prepareFile(world, job, {
        overrides: { trainers: options.trainers },
        set: fieldsOf(options),
      });
      if (options.measure) requireLocalData(job, prepared, 'samples are measured');
      const times = options.measure ? await measured(world, prepared) : null;
      const plan = planSummary(prepared, times ? paceOf(prepared, times) : undefined);
      const scale = times && scaleSummary(plan, times, prepared.plan.trainersMax);
      const gpu = plan.gpuMemoryBytes === undefined ? null : availableGpu(world.env);
      const json = { ...plan, ...(scale && { scale }) };
      const text = `${printedPlan(plan, nounOf(prepared.job.task), gpu)}${scale ? `${scaleLines(scale).join('\n')}\n` : ''}`;
      writeText(world.stdout, options.json ? `${JSON.stringify(json, null, 2)}\n` : text);
    });
  return addFieldOptions(command);
}

async function measured(world: World, prepared: PreparedJob): Promise<MeasuredTimes> {
  const { job, graph, weights, manifest, dataRoot } = prepared;
  await needEngine(job.trainers, world.env);
  const measuring = 'measuring: a few samples go through the network, stage by stage';
  return saidIfSlow(world, measuring, () =>
    measureJob({ job, graph, weights, manifest: writeManifest(manifest), dataRoot }, world.env),
  );
}

const listedLayersMax = 6;

/** The plan as text. `noun`: what a sample is called. `gpu`: the GPU of this machine. */
export function printedPlan(plan: PlanSummary, noun: string, gpu: Gpu | null = null): string {
  const { model, data, trainers, warnings } = plan;
  const { train, validation, test } = data.samples;
  const each = data.pace ? ` ${noun}s of ${groupedText(data.pace.ofSample)} ${data.pace.unit}` : '';
  const sets = `${train} train / ${validation} validation / ${test} test${each}`;
  const lines = [
    `${plan.name}  ${plan.jobDigest}`,
    `model   ${model.source}, ${groupedText(model.parameters)} parameters`,
    `data    ${[data.source, ...classWords(data.classSamples), sets].join(', ')}, ${data.shards} shards`,
    ...(data.differentViews > 1 ? [`views   ${data.differentViews} of each training sample: ${viewsCost}`] : []),
    ...testViewsRow(plan),
    ...windowsRow(plan),
    ...clipsRow(plan),
    ...nextBlocksRow(plan),
    ...oldTaskRow(plan),
    `trainers ${trainers}, each with ${needsText(plan.trainer)}`,
    ...gpuRows(plan, gpu),
    ...(plan.seconds === null
      ? []
      : [`time    about ${secondsText(plan.seconds)}, less where stages end early or were trained before`]),
    ...(plan.seconds !== null && plan.clips ? [`        ${decodingCost}`] : []),
    ...warnings.map((warning) => `warning: ${warning}`),
    ...plan.stages.flatMap((stage, index) => ['', ...printedStage(stage, { index, trainers, noun })]),
    ...wayLines(plan.ways, trainers),
  ];
  return `${lines.join('\n')}\n`;
}

function needsText({ processors, memoryBytes, scratchBytes }: PlanSummary['trainer']): string {
  return `${plural(processors, 'processor')}, ${bytesText(memoryBytes)} of memory and ${bytesText(scratchBytes)} of disk`;
}

/** Allowance for the CUDA context, cuDNN's workspace and fragmentation, which the estimate does not include. */
const gpuReserveBytes = 1e9;

function gpuRows({ gpuMemoryBytes: bytes }: PlanSummary, gpu: Gpu | null): string[] {
  if (bytes === undefined) return [];
  const row = `GPU     about ${bytesText(bytes)} of memory for tensors; allow ${bytesText(gpuReserveBytes)} more for CUDA`;
  if (!gpu?.memoryBytes || bytes + gpuReserveBytes <= gpu.memoryBytes) return [row];
  const remedy = 'lower train.microBatch and raise data.shards, unfreeze fewer layers, or use adapters';
  return [row, `warning: the ${gpu.name} of this machine has only ${bytesText(gpu.memoryBytes)}; ${remedy}`];
}

const decodingCost = 'decoding comes on top, and for large frames may take longest; --measure says how long';
const viewsCost = 'each takes decoding, a run through the frozen layers and room in the cache; data.views changes it';

function testViewsRow({ testViews: views }: PlanSummary): string[] {
  if (!views) return [];
  const costs = [
    `${groupedText(views.rows)} runs through the network`,
    ...(views.seconds === null ? [] : [`${secondsText(views.seconds)} of a trainer`]),
    ...(views.cacheBytes > 0 ? [`${bytesText(views.cacheBytes)} in the cache`] : []),
  ];
  return [`test    ${testViewsText(views)} of each sample: ${costs.join(', ')}`];
}

/** How much there is of long videos, and what the samples are that the data's row counts. */
function windowsRow({ data: { windows } }: PlanSummary): string[] {
  if (!windows) return [];
  const { train, validation, test, seconds, ofSample } = windows;
  const all = train + validation + test;
  const seen = `${groupedText(all)} clips of ${secondsText(seconds)}`;
  return [`videos  ${durationText(all * seconds)} in all, seen as ${seen}; a sample is ${ofSample} of them in a row`];
}

/** What a clip costs, and how much more with more of it. */
function clipsRow({ clips: [own, longer, larger] = [] }: PlanSummary): string[] {
  if (!own || !longer || !larger) return [];
  const sizeOf = ({ width, height }: ClipCost): string => `${width} x ${height}`;
  const each = `${own.frames} frames of ${sizeOf(own)}, each clip ${secondsText(own.seconds)} of a trainer`;
  const more = `${secondsText(longer.seconds)} with ${longer.frames} frames, ${secondsText(larger.seconds)} with ${sizeOf(larger)} pixels`;
  return [`clips   ${each}; ${more}`];
}

/** How to spare a later job the longest part of its work. */
function nextBlocksRow({ nextBlocks: next }: PlanSummary): string[] {
  if (!next) return [];
  const field = `trainers.cache.alsoFor: [["${next.join('", "')}"]]`;
  return [`later   a job that trains ${next.at(-1)} too reads all videos again, unless this one has ${field}`];
}

function oldTaskRow({ oldTask }: PlanSummary): string[] {
  if (!oldTask) return [];
  const { source, samples, classes, maxDrop, onExceed } = oldTask;
  const rule =
    maxDrop === null
      ? ', only watched'
      : `; a stage ${onExceed === 'stop' ? 'ends' : 'is rolled back'} when accuracy falls by more than ${shortText(100 * maxDrop)} points`;
  return [`old task ${source}, ${samples} samples of ${classes} classes${rule}`];
}

interface Planned {
  readonly index: number;
  readonly trainers: number;
  readonly noun: string;
}

function printedStage(stage: StageSummary, { index, trainers, noun }: Planned): string[] {
  const row = (name: string, value: string): string => `   ${name.padEnd(13)}${value}`;
  const { trainableLayers: layers } = stage;
  const shownLayers = layers.length > listedLayersMax ? layers.slice(-listedLayersMax) : layers;
  const more = layers.length > shownLayers.length ? [`… ${layers.length - shownLayers.length} more before`] : [];
  return [
    `${index + 1}. ${stage.name}  trains ${stage.select.join(', ')}`,
    ...(stage.ranked ? [row('blocks', rankedText(stage.ranked))] : []),
    row('parameters', parametersText(stage)),
    row(
      'steps',
      `at most ${stage.stepsMax} (${stage.epochsMax} epochs of ${stage.stepsPerEpoch}), ${plural(stage.globalBatch, noun)} each`,
    ),
    row('optimizer', `${stage.optimizer}, learning rate ${shortText(stage.learningRate)}`),
    row('batchNorm', statisticsText(stage)),
    row('boundary', boundaryText(stage, noun)),
    ...(stage.cacheBytes > 0 ? [row('features', featuresText(stage))] : []),
    row(
      'gradient',
      `${stage.ranked ? 'at most ' : ''}${bytesText(stage.gradientBytes)} a step; between machines ${bytesText(stage.brokerBytesPerStep)} at ${plural(trainers, 'trainer')}`,
    ),
    row('memory', `about ${bytesText(stage.trainerBytesAtMin)} in one trainer at trainers.min`),
    ...(stage.gpuMemoryBytes === undefined ? [] : [row('GPU memory', `about ${bytesText(stage.gpuMemoryBytes)}`)]),
    ...[...more, ...shownLayers].map((layer, i) => row(i === 0 ? 'layers' : '', layer)),
  ];
}

function statisticsText({ batchNorm, statisticsLayers }: StageSummary): string {
  const layers = plural(statisticsLayers, 'layer');
  switch (batchNorm) {
    case 'frozen':
      return batchNorm;
    case 'adapt':
      return `adapt: statistics of ${layers} are measured over the training set first`;
    case 'train':
      return `train: statistics of ${layers} move`;
  }
}

function rankedText({ blocks, measuredAfter }: NonNullable<StageSummary['ranked']>): string {
  const which = blocks === 1 ? 'the one' : `the ${blocks}`;
  return `${which} with the largest gradient against its weights, measured after stage "${measuredAfter}"`;
}

function parametersText({ ranked, trainableParameters, frozenParameters }: StageSummary): string {
  const from = ranked ? `${groupedText(ranked.parametersMin)} to ` : '';
  const least = ranked ? 'at least ' : '';
  return `${from}${groupedText(trainableParameters)} trainable, ${least}${groupedText(frozenParameters)} frozen`;
}

function boundaryText({ ranked, boundary, boundaryBytesPerSample }: StageSummary, noun: string): string {
  if (ranked) return 'follows from the blocks; what is frozen before them is computed once';
  return `${boundary.join(', ')}: ${bytesText(boundaryBytesPerSample)} a ${noun}, computed once`;
}

function featuresText({ cacheBytes, storedBefore, epochsMax, viewsMet }: StageSummary): string {
  const kept = `${bytesText(cacheBytes)} in the cache`;
  if (storedBefore) return `${kept}, stored by an earlier stage: no frozen layer runs`;
  const runs = viewsMet === 1 ? 'once' : `${viewsMet} times, once for each view,`;
  return `${kept}: frozen layers run ${runs} instead of in up to ${epochsMax} epochs`;
}
