// Formats the part of `thaw plan` that estimates a GPU job's time by number of GPUs, and advises its settings.

import type { Topology } from '@thaw/common/schedule/scale-estimate.ts';
import { linkSpeedText, plural, roughTimeText, shortText } from '@thaw/common/text/number-text.ts';
import {
  type AdvisedStageTime,
  type GpuEstimate,
  type GpuScaling,
  gainSecondsMin,
  type Placement,
} from '@thaw/plan/gpu-scaling.ts';
import { wrapText } from '../view/display-width.ts';
import { defaultColumns, elideEnd } from './text-columns.ts';

const [headCells, valueCells] = [24, 8];
const placementNames: Readonly<Record<Placement, string>> = { machine: 'in one machine', nodes: 'across nodes' };

/** Returns lines of at most 80 columns. `hasPreset`: the job cannot set a field of a single stage. */
export function gpuScalingLines(scaling: GpuScaling, topology: Topology, hasPreset: boolean): string[] {
  const { estimates } = scaling;
  const row = (head: string, cell: (estimate: GpuEstimate) => string | number): string =>
    elideEnd(head, headCells).padEnd(headCells) + estimates.map((one) => `${cell(one)}`.padStart(valueCells)).join('');
  const machineCells = valueCells * estimates.filter(({ placement }) => placement === 'machine').length;
  const stageRows = (estimates[0]?.advised.stages ?? []).flatMap(({ name }, index) => {
    const advised = (one: GpuEstimate) => one.advised.stages[index] as AdvisedStageTime;
    return [
      elideEnd(`stage "${name}"`, defaultColumns),
      row('  as configured', (one) => roughTimeText(one.configured.stages[index]?.seconds ?? 0)),
      row('  as advised', (one) => roughTimeText(advised(one).seconds)),
      row('    localSteps', (one) => advised(one).localSteps),
      row('    step', (one) => roughTimeText(advised(one).stepSeconds)),
      row('    of which exchange', (one) => roughTimeText(advised(one).exchangeSeconds)),
    ];
  });
  return [
    '',
    ...wrapText(assumptionsText(scaling, topology), defaultColumns),
    placementNames.machine.padStart(headCells + machineCells) +
      placementNames.nodes.padStart(valueCells * estimates.length - machineCells),
    row('GPUs', ({ gpus }) => gpus),
    'whole job',
    row('  as configured', ({ configured }) => roughTimeText(configured.seconds)),
    row('  as advised', ({ advised }) => roughTimeText(advised.seconds)),
    row('    data.shards', ({ advised }) => advised.shards),
    row('    train.microBatch', ({ advised }) => advised.microBatch),
    ...stageRows,
    ...shardLimitLines(estimates),
    ...adviceLines(scaling, hasPreset),
  ];
}

function assumptionsText({ referenceGpu }: GpuScaling, topology: Topology): string {
  const { linkBitsPerSecond, trainersPerNode, coresPerTrainer, hasTls } = topology;
  const speed = referenceGpu === null ? 'the measured speed' : `the peak rates of an ${referenceGpu}`;
  const cores = `${shortText(coresPerTrainer)} CPU ${coresPerTrainer === 1 ? 'core' : 'cores'} per GPU`;
  const network = `${plural(trainersPerNode, 'GPU')} and ${linkSpeedText(linkBitsPerSecond)}`;
  return `estimated times at ${speed}, with ${cores}; each node has ${network}, ${hasTls ? 'with' : 'without'} TLS`;
}

function shardLimitLines(estimates: readonly GpuEstimate[]): string[] {
  const capped = estimates.find(({ gpus, configured }) => gpus > configured.shards);
  return capped ? [`as configured, at most ${plural(capped.configured.shards, 'GPU')} can train: one per shard`] : [];
}

function adviceLines({ estimates, advisedGpus }: GpuScaling, hasPreset: boolean): string[] {
  const single = estimates[0] as GpuEstimate;
  const estimateOf = (placement: Placement, gpus: number) =>
    estimates.find((one) => one.placement === placement && one.gpus === gpus) as GpuEstimate;
  if (advisedGpus.machine === 1 && advisedGpus.nodes === 1)
    return ['this job does not need several GPUs:', `  ${noGainReason(estimateOf('machine', 2))}`];
  return (['machine', 'nodes'] as const).flatMap((placement) => {
    const [where, gpus] = [placementNames[placement], advisedGpus[placement]];
    if (gpus === 1) return [`${where}, several GPUs do not help:`, `  ${noGainReason(estimateOf(placement, 2))}`];
    const best = estimateOf(placement, gpus);
    const speedup = (single.advised.seconds / best.advised.seconds).toFixed(1);
    const note = best.advised.stages.every(({ localSteps }) => localSteps === 1) ? ', without local steps' : '';
    const settings = changedSettings(best, hasPreset).map((setting) => elideEnd(`  ${setting}`, defaultColumns));
    const text = `${where}, ${gpus} GPUs are ${speedup} times as fast as one${note}`;
    return [settings.length > 0 ? `${text}; set` : text, ...settings];
  });
}

function noGainReason({ advised: { stages, seconds } }: GpuEstimate): string {
  const total = (of: (stage: AdvisedStageTime) => number): number => stages.reduce((sum, one) => sum + of(one), 0);
  const limits = stages.map(({ limitedBy }) => limitedBy);
  if (limits.includes('epochLength') || limits.includes('stageLength'))
    return 'the dataset is too small for enough local steps between exchanges';
  if (seconds < 2 * gainSecondsMin) return 'the dataset is so small that more GPUs could save only seconds';
  if (limits.includes('memory')) return "local steps do not fit in the GPU's memory";
  if (limits.some((limit) => limit !== null)) return 'the exchange is too slow, even with the most local steps';
  if (total((stage) => stage.featureSeconds) > seconds / 2) return 'the CPU cores limit decoding';
  return total((stage) => stage.steps * stage.stepSeconds) < seconds / 2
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
