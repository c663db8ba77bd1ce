// Mean IoU and pixel accuracy, computed from a pixel confusion matrix so that sample order does not matter.

import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import type { Regions } from '../../data/regions.ts';
import type { EvaluationSums } from '../../evaluation/evaluation-sums.ts';
import { denseOf, type SparseCounts, sparseProblem } from '../../evaluation/sparse-counts.ts';
import { keptProblem, noCounts } from '../../evaluation/totals.ts';
import type { Metrics } from '../../results/figures.ts';
import type { TestDetails } from '../../results/report.ts';
import { none } from '../../text/number-text.ts';
import { gridOf } from '../grid-of.ts';
import { aboutRegions } from '../kept-regions.ts';
import { type Mask, unlabelled } from '../label.ts';
import type { Asked, Counting, Expected, Outputs, TestedSamples } from '../objective.ts';
import { enlarged } from './enlarge.ts';

/** The upsampling factor from the output grid to the masks shown in the report. */
const keptFiner = 4;

export function maskCounting({ outputs: classes, grid, isTest }: Asked): Counting<Mask> {
  return {
    add(part, { sample, label: truth, outputs: probabilities }) {
      const places = { ...gridOf(grid), classes };
      const found = enlarged(probabilities, places, truth);
      const coarse = (): Regions => {
        const size = { width: keptFiner * places.width, height: keptFiner * places.height };
        const mask: Mask = { kind: 'mask', ...size, classes: enlarged(probabilities, places, size) };
        return { kind: 'mask', width: truth.width, height: truth.height, mask };
      };
      const confusion = new Float64Array(classes ** 2);
      let [wrong, labelled] = [0, 0];
      for (const [place, label] of truth.classes.entries()) {
        if (label === unlabelled) continue;
        const cell = label * classes + (found[place] as number);
        confusion[cell] = (confusion[cell] as number) + 1;
        labelled += 1;
        if (label !== found[place]) wrong += 1;
      }
      for (const [cell, count] of confusion.entries()) part.count('pixels', cell, count);
      if (isTest && wrong > 0) part.keep('mistakes', { sample, rank: wrong / labelled, about: aboutRegions(coarse()) });
    },
    counts: () => ({}),
  };
}

export function maskProblem({ parts }: Evaluated__Output, { outputs, samples }: Expected): string | null {
  for (const { part, count, sums, counts, kept } of parts) {
    const problem =
      (count > 0 && !('loss' in sums) ? 'has no sum of loss' : null) ??
      sparseProblem(counts.pixels ?? noCounts, outputs ** 2) ??
      keptProblem(kept.mistakes?.samples ?? [], samples);
    if (problem) return `reported part ${part}, which ${problem}`;
  }
  return null;
}

/** Returns each class's IoU, or null for a class that is neither labeled nor predicted. */
export function overlapsOf(pixels: SparseCounts, classes: number): (number | null)[] {
  const dense = denseOf(pixels, classes ** 2);
  return Array.from({ length: classes }, (_, label) => {
    let [true_, found] = [0, 0];
    for (let other = 0; other < classes; other++) {
      true_ += dense[label * classes + other] as number;
      found += dense[other * classes + label] as number;
    }
    const common = dense[label * classes + label] as number;
    const union = true_ + found - common;
    return union === 0 ? null : common / union;
  });
}

export function maskMetrics({ sums, counts, count }: EvaluationSums, { outputs }: Outputs): Metrics {
  const { pixels = noCounts } = counts;
  const known = overlapsOf(pixels, outputs).filter((one) => one !== null);
  const dense = denseOf(pixels, outputs ** 2);
  const all = dense.reduce((sum, one) => sum + one, 0);
  const right = dense.reduce((sum, one, cell) => sum + (cell % (outputs + 1) === 0 ? one : 0), 0);
  return {
    loss: count === 0 ? 0 : (sums.loss ?? 0) / 2 ** 24 / count,
    meanIou: known.length === 0 ? 0 : known.reduce((sum, one) => sum + one, 0) / known.length,
    pixelAccuracy: all === 0 ? 0 : right / all,
    count,
  };
}

export function maskDetails({ counts, kept }: EvaluationSums, { names, ids, outputs }: TestedSamples): TestDetails {
  const overlaps = overlapsOf(counts.pixels ?? noCounts, outputs);
  return {
    worstMistakes: (kept.mistakes?.samples ?? []).map(({ sample, rank }) => ({
      id: ids.at(sample) ?? `sample ${sample}`,
      prediction: `${(100 * rank).toFixed(1)} % of its pixels are misclassified`,
    })),
    tables: [
      {
        title: 'IoU per class',
        columns: ['class', 'IoU'],
        rows: names.map((name, i) => [name, overlaps[i] == null ? none : Number(overlaps[i].toFixed(3))]),
      },
    ],
  };
}
