// Tables that compare the accuracy and outputs of Thaw with those of other libraries.

import { spreadOf } from '@thaw/common/sweep/tested-metrics.ts';
import type { SftResult } from '../../../bench/chat/sft.ts';
import type { RcnnResult } from '../../../bench/detection/rcnn.ts';
import { meanOf, percentage } from '../../../bench/harness/statistics.ts';
import type { CommandResult } from '../../../bench/inference/embeddings.ts';
import type { PublishedResult } from '../../../bench/models/published.ts';
import type { AccuracyResult } from '../../../bench/text/text-accuracy.ts';
import type { ActionResult } from '../../../bench/video/action-detection.ts';
import type { GridResult } from '../../../bench/video/feature-grid.ts';

const grouped = (value: number): string => Math.round(value).toLocaleString('en-US');

/** Row titles by the start of the measured command. */
const searches = {
  'thaw nearest drawn.npy row-': 'Thaw, `.npy`',
  'thaw nearest drawn.parquet row-': 'Thaw, Parquet',
  numpy: 'NumPy, on the same `.npy`',
};

export const comparisonTables = {
  'text-accuracy': {
    header: ['task and model', 'labeled samples', 'Thaw', 'transformers'],
    rows: (results: readonly AccuracyResult[]) =>
      results.map(({ title, samples, thaw, transformers }) => [
        title,
        grouped(samples),
        ...[thaw, transformers].map((seeds) => `${percentage(meanOf(seeds))}%`),
      ]),
  },
  sft: {
    header: ['library', 'loss on 16 held-out conversations, three seeds', 'mean', 'CPU time per step'],
    rows: (results: readonly SftResult[]) =>
      results.map(({ library, runs }) => {
        const losses = runs.map(({ loss }) => loss);
        const step = `${meanOf(runs.map(({ stepSeconds }) => stepSeconds)).toFixed(1)} s`;
        return [library, losses.map((loss) => loss.toFixed(3)).join(', '), meanOf(losses).toFixed(3), step];
      }),
  },
  published: {
    header: [
      'model',
      'logit difference, 20 images',
      'loss difference, 60 steps',
      'frozen forward pass, ratio',
      'training step, ratio',
    ],
    rows: (results: readonly PublishedResult[]) =>
      results.flatMap(({ name, logitDifference, training }) => {
        if (!training) return [];
        const model = name.replace(/^timm\/(\w+).*/, '$1');
        const loss = `${(100 * training.lossDifference).toPrecision(1)}%`;
        const ratios = [training.frozenRatio, training.stepRatio].map((ratio) => ratio.toFixed(2));
        return [[`\`${model}\``, logitDifference.toExponential(1), loss, ...ratios]];
      }),
  },
  rcnn: {
    header: ['example', 'method', 'mAP50', 'mAP'],
    rows: (results: readonly RcnnResult[]) =>
      results.flatMap(({ example, cpuSeconds, scores }) =>
        Object.entries(scores).map(([method, { map50, map }]) => [
          example,
          method === 'Thaw' ? `Thaw after ${grouped(cpuSeconds)} s of CPU time` : method,
          percentage(map50),
          percentage(map),
        ]),
      ),
  },
  search: {
    header: ['one search over 100,000 embeddings of dimension 384', 'CPU time', 'memory'],
    rows: (results: readonly CommandResult[]) =>
      Object.entries(searches).flatMap(([start, title]) =>
        results
          .filter(({ command }) => command.startsWith(start))
          .map(({ cpuSeconds, peakBytes }) => [title, `${cpuSeconds.toFixed(1)} s`, `${grouped(peakBytes / 1e6)} MB`]),
      ),
  },
  'feature-grid': {
    header: ['`model.features`', 'cache size per clip', 'accuracy'],
    rows: (results: readonly GridResult[]) =>
      results.toReversed().map(({ features: { grid, precision }, bytesPerClip, accuracies }) => {
        const { mean, deviation } = spreadOf(accuracies);
        return [
          grid ? `\`{grid: ${grid}}\`` : `\`{precision: ${precision}}\`, all 7 x 7 patches`,
          `${grouped(bytesPerClip / 1000)} kB`,
          `${percentage(mean)}% ± ${percentage(deviation)}`,
        ];
      }),
  },
  'action-detection': {
    header: ['mAP at temporal IoU', '0.3', '0.4', '0.5', '0.6', '0.7', 'mean'],
    rows: (results: readonly ActionResult[]) =>
      results.map(({ method, precisions }) => {
        const byIou = (precisions[0] ?? []).map((_, i) => meanOf(precisions.map((seed) => seed[i] ?? Number.NaN)));
        return [method, ...[...byIou, meanOf(byIou)].map(percentage)];
      }),
  },
};
