// Formats the part of `thaw plan` that estimates a GPU job's time by number of GPUs, and advises its settings.

import { linkSpeedText, plural, roughTimeText, shortText } from '@thaw/common/text/number-text.ts';
import { defaultShards } from '@thaw/job/schema/data.ts';
import type { GpuStageTime } from '@thaw/plan/gpu-job-time.ts';
import type { PassTimes } from '@thaw/plan/gpu-pass-time.ts';
import { type AdvisedStageTime, type GpuEstimate, type GpuScaling, gainSecondsMin } from '@thaw/plan/gpu-scaling.ts';
import type { Placement } from '@thaw/plan/gpu-step-time.ts';
import { localLearningRateMax } from '@thaw/schedule/local-steps-advice.ts';
import { fasterTrainerCounts, type Topology } from '@thaw/schedule/step-time.ts';
import { wrapText } from '@thaw/terminal/display-width.ts';
import { defaultColumns, elideEnd } from '@thaw/terminal/text-columns.ts';

const [headCells, valueCells] = [24, 8];
const placementNames: Readonly<Record<Placement, string>> = { machine: 'in one machine', nodes: 'across nodes' };
const placements = ['machine', 'nodes'] as const;
/** The parts of the extraction pass, and what it means if one of them keeps more GPUs from helping. */
const passParts: Readonly<Record<keyof PassTimes, { readonly name: string; readonly limit: string | null }>> = {
  download: { name: 'download', limit: 'one network link limits downloading the samples' },
  decoding: { name: 'decoding', limit: 'the CPU cores limit decoding' },
  frozenLayers: { name: 'frozen layers', limit: null },
  storing: { name: 'storing', limit: 'one network link limits storing the features' },
};
const bottleneckNames: Readonly<Record<GpuStageTime['bottleneck'], string>> = {
  training: 'GPU',
  recomputation: 'misses',
  decoding: 'decode',
  download: 'network',
  cache: 'store',
};
const partKeys = Object.keys(passParts) as (keyof PassTimes)[];

/** Returns lines of at most 80 columns. `hasPreset`: the job cannot set a field of a single stage. */
export function gpuScalingLines(scaling: GpuScaling, topology: Topology, hasPreset: boolean): string[] {
  return [
    '',
    ...wrapText(assumptionsText(scaling, topology), defaultColumns),
    ...placements.flatMap((placement) => ['', ...tableLines(scaling, placement)]),
    '',
    ...adviceLines(scaling, hasPreset),
    ...countLines(scaling),
  ];
}

function tableLines(scaling: GpuScaling, placement: Placement): string[] {
  const estimates = scaling.estimates.filter((one) => one.placement === placement);
  const row = (head: string, cell: (estimate: GpuEstimate) => string | number): string =>
    elideEnd(head, headCells).padEnd(headCells) + estimates.map((one) => `${cell(one)}`.padStart(valueCells)).join('');
  const timeRow = (head: string, seconds: (estimate: GpuEstimate) => number): string =>
    row(head, (one) => roughTimeText(seconds(one)));
  const pass = ({ configured }: GpuEstimate): number => Math.max(...Object.values(configured.passSeconds));
  const inputRows = (stage: (one: GpuEstimate) => GpuStageTime): string[] => [
    row('    decoded per epoch', (one) => `${Math.round(100 * stage(one).input.missShare)} %`),
    row('    GB from the store', (one) => Math.round(stage(one).input.fetchedBytes / 1e9)),
    row('    CPU cores per GPU', (one) => stage(one).cores),
    row('    bottleneck', (one) => bottleneckNames[stage(one).bottleneck]),
  ];
  const stageRows = (estimates[0]?.configured.stages ?? []).flatMap(({ name }, index) => {
    const stage = (one: GpuEstimate) => one.configured.stages[index] as GpuStageTime;
    return [
      timeRow(`  stage "${name}"`, (one) => stage(one).seconds - (index === 0 ? pass(one) : 0)),
      row('    GPUs that train', (one) => stage(one).fastest.trainers),
      timeRow('    step', (one) => stage(one).fastest.stepSeconds),
      timeRow('    of which exchange', (one) => stage(one).fastest.exchangeSeconds),
      ...(estimates.some((one) => isStreamed(stage(one))) ? inputRows(stage) : []),
    ];
  });
  const preprocessingRows = [
    timeRow('  preprocessing', ({ configured }) => configured.preprocessing?.seconds ?? 0),
    row('    pods without GPUs', ({ configured }) => configured.preprocessing?.pods ?? 0),
    row('    core hours', ({ configured }) => hoursText(configured.preprocessing?.coreHours ?? 0)),
  ];
  const storeRow = row('  MB/s the store needs', ({ configured }) => Math.ceil(configured.storeBytesPerSecond / 1e6));
  const advisedRows = [
    timeRow('as advised', ({ advised }) => advised.seconds),
    row('  data.shards', ({ advised }) => advised.shards),
    row('  train.microBatch', ({ advised }) => advised.microBatch),
    row('  localSteps, at most', ({ advised }) => Math.max(...advised.stages.map(({ localSteps }) => localSteps))),
  ];
  return [
    row(`GPUs ${placementNames[placement]}`, ({ gpus }) => gpus),
    timeRow('as configured', ({ configured }) => configured.seconds),
    row('  GPU hours', ({ configured }) => hoursText(configured.gpuHours)),
    ...(estimates.some(({ configured }) => configured.preprocessing) ? preprocessingRows : []),
    timeRow('  startup and export', ({ configured }) => configured.startSeconds + configured.endSeconds),
    timeRow('  feature extraction', pass),
    ...partKeys
      .filter((part) => estimates.some(({ configured }) => configured.passSeconds[part] > 0))
      .map((part) => timeRow(`    ${passParts[part].name} alone`, ({ configured }) => configured.passSeconds[part])),
    ...stageRows,
    ...(estimates.some(({ configured }) => configured.storeBytesPerSecond > 0) ? [storeRow] : []),
    ...(estimates.some(({ advised, configured }) => advised.seconds < configured.seconds) ? advisedRows : []),
  ];
}

function hoursText(hours: number): string {
  return hours < 100 ? String(Number(hours.toPrecision(2))) : String(Math.round(hours));
}

/** Whether the stage's epochs decode anything, or read more than the trainers' disks. On one machine, the default store is that disk. */
function isStreamed({ input }: GpuStageTime): boolean {
  return input.missShare > 0 || input.seconds.cache > 0 || input.seconds.decoding > 0;
}

function assumptionsText({ referenceGpu }: GpuScaling, topology: Topology): string {
  const { linkBitsPerSecond, trainersPerNode, coresPerTrainer, hasTls } = topology;
  const speed =
    referenceGpu === null ? 'estimated times at the measured speed' : `estimated times on an ${referenceGpu}`;
  const cores = `${shortText(coresPerTrainer)} CPU ${coresPerTrainer === 1 ? 'core' : 'cores'} per GPU`;
  const network = `${plural(trainersPerNode, 'GPU')} and ${linkSpeedText(linkBitsPerSecond)}`;
  return `${speed}, with ${cores}; each node has ${network}, ${hasTls ? 'with' : 'without'} TLS`;
}

function adviceLines({ estimates, advisedGpus }: GpuScaling, hasPreset: boolean): string[] {
  const estimateOf = (placement: Placement, gpus: number) =>
    estimates.find((one) => one.placement === placement && one.gpus === gpus) as GpuEstimate;
  if (advisedGpus.machine === 1 && advisedGpus.nodes === 1)
    return ['this job does not need several GPUs:', `  ${noGainReason(estimateOf('machine', 2))}`];
  return placements.flatMap((placement) => {
    const [where, gpus] = [placementNames[placement], advisedGpus[placement]];
    if (gpus === 1) return [`${where}, several GPUs do not help:`, `  ${noGainReason(estimateOf(placement, 2))}`];
    const best = estimateOf(placement, gpus);
    const speedup = (estimateOf(placement, 1).advised.seconds / best.advised.seconds).toFixed(1);
    const note = best.advised.stages.every(({ localSteps }) => localSteps === 1) ? ', without local steps' : '';
    const settings = changedSettings(best, hasPreset).map((setting) => elideEnd(`  ${setting}`, defaultColumns));
    const text = `${where}, ${gpus} GPUs are ${speedup} times as fast as one${note}`;
    return [settings.length > 0 ? `${text}; set` : text, ...settings, ...(settings.length > 0 ? rateLines(best) : [])];
  });
}

/** Names the numbers of GPUs that are worth requesting, because the table has only powers of two. */
function countLines({ estimates, advisedGpus }: GpuScaling): string[] {
  const gpus = Math.max(...Object.values(advisedGpus));
  const shards = estimates.find((one) => one.gpus === gpus)?.advised.shards ?? 1;
  const counts = fasterTrainerCounts(shards, gpus);
  const consecutive = counts.filter((count, index) => count === index + 1).length;
  if (consecutive === counts.length) return [];
  const listed = [`1 to ${consecutive}`, ...counts.slice(consecutive)].join(', ');
  const text = `with ${shards} shards, use one of these numbers of GPUs: ${listed}. Any other trains as fast as the next lower one`;
  return wrapText(text, defaultColumns);
}

function rateLines({ advised: { shards, stages } }: GpuEstimate): string[] {
  if (shards <= defaultShards || stages.every(({ localSteps }) => localSteps === 1)) return [];
  return [
    `  with Adam, a learningRate of at most ${shortText(localLearningRateMax(shards))} in stages with local steps`,
  ];
}

function noGainReason({ advised: { stages, seconds, passSeconds } }: GpuEstimate): string {
  const total = (of: (stage: AdvisedStageTime) => number): number => stages.reduce((sum, one) => sum + of(one), 0);
  const limits = stages.map(({ limitedBy }) => limitedBy);
  if (limits.includes('synchronous'))
    return 'the LoRA stage exchanges its gradient in every step, which outweighs the gain';
  if (limits.includes('epochLength') || limits.includes('stageLength'))
    return 'the dataset is too small for enough local steps between exchanges';
  if (seconds < 2 * gainSecondsMin) return 'the dataset is so small that more GPUs could save only seconds';
  if (limits.includes('memory')) return "local steps do not fit in the GPU's memory";
  if (limits.some((limit) => limit !== null)) return 'the exchange is too slow, even with the most local steps';
  const slowest = partKeys.reduce((one, other) => (passSeconds[other] > passSeconds[one] ? other : one));
  const { limit } = passParts[slowest];
  if (limit && total((stage) => stage.featureSeconds) > seconds / 2) return limit;
  return total((stage) => stage.steps * stage.fastest.stepSeconds) < seconds / 2
    ? 'the dataset is so small that startup and checkpoints take most of the time'
    : "most of a step is the host's overhead, which every trainer repeats";
}

/** The advised fields that differ from the job's. */
function changedSettings({ configured, advised }: GpuEstimate, hasPreset: boolean): string[] {
  const changed = advised.stages.filter(({ localSteps }, i) => localSteps !== configured.stages[i]?.localSteps);
  const localSteps = hasPreset
    ? changed.slice(0, 1).map(({ localSteps }) => `train.localSteps: ${localSteps}`)
    : changed.map(({ name, localSteps }) => `localSteps: ${localSteps} in stage "${name}"`);
  const stageBatches = advised.stages
    .filter(({ microBatch }) => microBatch !== advised.microBatch)
    .map(({ name, microBatch }) => `microBatch: ${microBatch} in stage "${name}"`);
  return [
    ...(advised.shards === configured.shards
      ? []
      : [`data.shards: ${advised.shards}`, `train.microBatch: ${advised.microBatch}`, ...stageBatches]),
    ...localSteps,
  ];
}
