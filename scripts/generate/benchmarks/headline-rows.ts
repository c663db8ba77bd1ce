// The README's figures for the main job: scaling, fault tolerance and accuracy on real videos.

import type { RooflineResult } from '../../../bench/compile/roofline.ts';
import type { GoodputResult } from '../../../bench/coordination/goodput.ts';
import { meanOf, percentage } from '../../../bench/harness/statistics.ts';
import type { TimeToResult } from '../../../bench/images/time-to-result.ts';
import type { LargeVideoResult } from '../../../bench/large-video/large-video.ts';
import { datasets, recipes } from '../../../bench/quality/datasets.ts';
import { type QualityResult, videoBackbones } from '../../../bench/quality/quality.ts';
import type { Row } from '../markdown-table.ts';
import { found, grouped, percent, seconds } from './cells.ts';

interface Results {
  readonly largeVideo: readonly LargeVideoResult[];
  readonly roofline: readonly RooflineResult[];
  readonly goodput: readonly GoodputResult[];
  readonly quality: readonly QualityResult[];
  readonly timeToResult: readonly TimeToResult[];
}

export function headlineRows({ largeVideo, roofline, goodput, quality, timeToResult }: Results): Row[] {
  const on = (count: number) =>
    found(largeVideo, ({ name, hosts }) => name === 'default job, speedup' && hosts === count);
  const { busy } = found(largeVideo, ({ name }) => name === 'compiled, copies of real videos');
  const stepOf = (wanted: string): string =>
    `${Math.round(found(roofline, ({ model, method }) => model.startsWith('V-JEPA') && method === wanted).step.milliseconds)} ms`;
  const faults = found(goodput, () => true);
  const accuracyOf = ({ runs }: QualityResult): number => meanOf(runs.map(({ accuracy }) => Number(accuracy)));
  const onPhrases = (wanted: string): string =>
    `${percentage(accuracyOf(found(quality, ({ dataset, method }) => dataset === 'phrases' && method === wanted)))}%`;
  const small = datasets
    .filter(({ recipe }) => recipe === recipes.videos)
    .map(({ name }) => quality.filter(({ dataset }) => dataset === name));
  const thaw = small.map((own) => accuracyOf(found(own, ({ method }) => method === 'thaw')));
  const probes = small.map((own) => Math.max(...own.filter(({ method }) => method in videoBackbones).map(accuracyOf)));
  const images = found(timeToResult, ({ network, size }) => network === 'mobilenetV2' && size === 224);
  return [
    ['Staged job: test accuracy on lip-reading phrases', onPhrases('thaw'), `${onPhrases('cnn')} (3D CNN in PyTorch)`],
    [
      `Staged job: speedup on ${grouped(on(4).clips)} clips with 4 replicas (**simulated** GPUs)`,
      `${(on(1).seconds / on(4).seconds).toFixed(1)}×`,
      '1× (one replica)',
    ],
    [
      'Staged job: LoRA step per clip at the roofline of a **simulated** A100',
      stepOf('fusedAttention'),
      `${stepOf('torch')} (eager PyTorch)`,
    ],
    [
      'Staged job: utilization of that GPU in the LoRA stage on 720p videos, scaled to 8 cores',
      percent(Number(busy?.stage)),
      '',
    ],
    [
      `Head only: mean test accuracy on ${small.length} small video datasets`,
      `${percentage(meanOf(thaw))}%`,
      `${percentage(meanOf(probes))}% (PyTorch)`,
    ],
    [
      'Time spent training, one simulated trainer killed every 20 s',
      percent(faults.goodput),
      `${percent(faults.goodputUndisturbed)} (no failures)`,
    ],
    [
      `Fine-tuning MobileNetV2 on ${images.images} images for 15 epochs`,
      seconds(images.thawSeconds),
      `${seconds(images.peerSeconds)} (PyTorch DDP)`,
    ],
  ];
}
