// The README's figures for the main job: scaling, fault tolerance and accuracy on real videos.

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
  readonly goodput: readonly GoodputResult[];
  readonly quality: readonly QualityResult[];
  readonly timeToResult: readonly TimeToResult[];
}

export function headlineRows({ largeVideo, goodput, quality, timeToResult }: Results): Row[] {
  const on = (count: number) => found(largeVideo, ({ name, hosts }) => name === 'speedup' && hosts === count);
  const speedups = [on(4), on(8)].map(({ clips, hosts, seconds: taken }) => [
    `Speedup of a whole job on ${grouped(clips)} clips, ${hosts} replicas (**simulated** GPUs)`,
    `${(on(1).seconds / taken).toFixed(1)}×`,
    '1× (one replica)',
  ]);
  const faults = found(goodput, () => true);
  const accuracyOf = ({ runs }: QualityResult): number => meanOf(runs.map(({ accuracy }) => Number(accuracy)));
  const accuracies = datasets
    .filter(({ recipe }) => recipe === recipes.videos)
    .map(({ name, title }) => {
      const own = quality.filter(({ dataset }) => dataset === name);
      const thaw = accuracyOf(found(own, ({ method }) => method === 'thaw'));
      const best = Math.max(...own.filter(({ method }) => method in videoBackbones).map(accuracyOf));
      return [`Test accuracy, ${title}`, `${percentage(thaw)}%`, `${percentage(best)}% (PyTorch)`];
    });
  const images = found(timeToResult, ({ network, size }) => network === 'mobilenetV2' && size === 224);
  return [
    ...speedups,
    [
      'Time spent training, one simulated trainer killed every 20 s',
      percent(faults.goodput),
      `${percent(faults.goodputUndisturbed)} (no failures)`,
    ],
    ...accuracies,
    [
      `Fine-tuning MobileNetV2 on ${images.images} images for 15 epochs`,
      seconds(images.thawSeconds),
      `${seconds(images.peerSeconds)} (PyTorch DDP)`,
    ],
  ];
}
