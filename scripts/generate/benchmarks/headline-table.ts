// The README's figures for the large video job: its cost, its scaling, and the accuracy on the video datasets.

import type { RooflineResult } from '../../../bench/compile/roofline.ts';
import { meanOf, percentage } from '../../../bench/harness/statistics.ts';
import type { LargeVideoResult } from '../../../bench/large-video/large-video.ts';
import type { VideoPlanResult } from '../../../bench/large-video/video-plan.ts';
import { datasets, newDomainDatasets, recipes } from '../../../bench/quality/datasets.ts';
import type { QualityResult } from '../../../bench/quality/quality.ts';
import { type Row, tableOf } from '../markdown-table.ts';
import { found, grouped, hours } from './cells.ts';
import { storedResults, versionsOf } from './stored-results.ts';

export async function headlineTable(root: string): Promise<string> {
  const read = async (name: string) => (await storedResults(root, name)).results;
  return tableOf(
    ['Measurement', 'Thaw', 'PyTorch', 'Version'],
    [
      ...costRows(await read('video-plan'), await read('roofline')),
      speedupRow(await read('large-video')),
      accuracyRow(await read('quality')),
    ],
  );
}

function costRows(plans: readonly VideoPlanResult[], roofline: readonly RooflineResult[]): Row[] {
  const plan = found(plans, () => true);
  const lora = found(plan.stages, ({ name }) => name === 'lora');
  const trainedClips = lora.steps * lora.microBatch * plan.shards;
  const sides = ['fusedAttention', 'torch'].map((wanted) =>
    found(roofline, ({ model, method }) => model.startsWith('V-JEPA') && method === wanted),
  );
  return [
    [
      `GPU hours for ${grouped(plan.clips)} videos at 720p, **estimated** for an A100 with 8 cores`,
      hours(3600 * plan.gpuHours),
      'not estimated',
      versionsOf(plan),
    ],
    [
      'LoRA kernels of that job on a **simulated** A100',
      ...sides.map(({ step }) => hours((trainedClips * step.milliseconds) / 1000)),
      versionsOf(plan, ...sides),
    ],
    [
      'LoRA step per clip on a **simulated** A100',
      ...sides.map(({ step }) => `${Math.round(step.milliseconds)} ms`),
      versionsOf(...sides),
    ],
  ];
}

function speedupRow(results: readonly LargeVideoResult[]): Row {
  const on = (count: number) => found(results, ({ name, hosts }) => name === 'default job, speedup' && hosts === count);
  return [
    `Speedup of the whole job on ${grouped(on(4).clips)} clips with 4 **simulated** GPUs`,
    `${(on(1).seconds / on(4).seconds).toFixed(1)}×`,
    'not measured',
    versionsOf(on(1), on(4)),
  ];
}

function accuracyRow(results: readonly QualityResult[]): Row {
  const accuracyOf = ({ runs }: QualityResult): number => meanOf(runs.map(({ accuracy }) => Number(accuracy)));
  const isBaseline = ({ method }: QualityResult): boolean => method !== 'thaw' && method !== 'head';
  const byDataset = [...datasets.filter(({ recipe }) => recipe === recipes.videos), ...newDomainDatasets]
    .map(({ name }) => results.filter(({ dataset }) => dataset === name))
    .filter((own) => own.some(({ method }) => method === 'thaw'));
  const thaw = byDataset.map((own) => found(own, ({ method }) => method === 'thaw'));
  const best = byDataset.map((own) => Math.max(...own.filter(isBaseline).map(accuracyOf)));
  return [
    `Mean test accuracy on ${byDataset.length} video datasets`,
    ...[thaw.map(accuracyOf), best].map((accuracies) => `${percentage(meanOf(accuracies))}%`),
    versionsOf(...thaw),
  ];
}
