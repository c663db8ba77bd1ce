// Mean IoU and pixel accuracy, computed from a pixel confusion matrix so that sample order does not matter.

import type { Annotations } from '@thaw/common/labels/annotations.ts';
import { ignoreIndex, type Mask } from '@thaw/common/labels/label.ts';
import type { OutputSpec } from '@thaw/graph/output-spec.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import { type EvaluationSums, problemInParts } from '../../evaluation/evaluation-sums.ts';
import { meanOf } from '../../evaluation/mean.ts';
import type { Metrics } from '../../evaluation/measurements.ts';
import { denseOf, type SparseCounts, sparseProblem, totalOf } from '../../evaluation/sparse-counts.ts';
import { metricCell, type TestDetails, type TrivialBaseline } from '../../evaluation/test-details.ts';
import { noCounts } from '../../evaluation/totals.ts';
import { gridOf } from '../grid-of.ts';
import type { Accumulator, EvaluationRequest, Expected, TestedSamples } from '../objective.ts';
import { encodeRetainedAnnotations } from '../retained-annotations.ts';
import { upsampledArgmax } from './upsample.ts';

/** The upsampling factor from the output grid to the masks shown in the report. */
const reportUpscale = 4;
/** Limits the upsampling of a fine grid, because a retained mask has to fit in a few kilobytes. */
const reportSideMax = 112;

export function maskAccumulator({ outputs: classes, grid, isTest }: EvaluationRequest): Accumulator<Mask> {
  return {
    add(part, { sample, label: truth, outputs: probabilities }) {
      const shape = { ...gridOf(grid), classes };
      const predicted = upsampledArgmax(probabilities, shape, truth);
      const coarse = (): Annotations => {
        const scale = Math.min(reportUpscale, reportSideMax / Math.max(shape.width, shape.height));
        const size = { width: Math.ceil(scale * shape.width), height: Math.ceil(scale * shape.height) };
        const mask: Mask = { kind: 'mask', ...size, classes: upsampledArgmax(probabilities, shape, size) };
        return { kind: 'mask', width: truth.width, height: truth.height, mask };
      };
      const confusion = new Float64Array(classes ** 2);
      let [wrong, labeled] = [0, 0];
      for (const [pixel, label] of truth.classes.entries()) {
        if (label === ignoreIndex) continue;
        const cell = label * classes + (predicted[pixel] as number);
        confusion[cell] = (confusion[cell] as number) + 1;
        labeled += 1;
        if (label !== predicted[pixel]) wrong += 1;
      }
      for (const [cell, count] of confusion.entries()) part.count('pixels', cell, count);
      if (isTest && wrong > 0)
        part.keep('mistakes', { sample, rank: wrong / labeled, about: encodeRetainedAnnotations(coarse()) });
    },
    counts: () => ({}),
  };
}

export function maskProblem(evaluated: Evaluated__Output, { outputs, samples }: Expected): string | null {
  return problemInParts(evaluated, samples, ({ counts }) => sparseProblem(counts.pixels ?? noCounts, outputs ** 2));
}

/** Returns each class's IoU, or null for a class that is neither labeled nor predicted. */
export function classIous(pixels: SparseCounts, classes: number): (number | null)[] {
  const dense = denseOf(pixels, classes ** 2);
  return Array.from({ length: classes }, (_, label) => {
    let [actual, predicted] = [0, 0];
    for (let other = 0; other < classes; other++) {
      actual += dense[label * classes + other] as number;
      predicted += dense[other * classes + label] as number;
    }
    const intersection = dense[label * classes + label] as number;
    const union = actual + predicted - intersection;
    return union === 0 ? null : intersection / union;
  });
}

export function maskMetrics({ sums, counts, count }: EvaluationSums, { outputs }: OutputSpec): Metrics {
  const { pixels = noCounts } = counts;
  const known = classIous(pixels, outputs).filter((one) => one !== null);
  const dense = denseOf(pixels, outputs ** 2);
  const all = dense.reduce((sum, one) => sum + one, 0);
  const correctPixels = dense.reduce((sum, one, cell) => sum + (cell % (outputs + 1) === 0 ? one : 0), 0);
  return {
    loss: count === 0 ? 0 : (sums.loss ?? 0) / 2 ** 24 / count,
    meanIou: meanOf(known),
    pixelAccuracy: all === 0 ? 0 : correctPixels / all,
    count,
  };
}

/** Scores a mask that has the most frequent class in every pixel. Undefined if no other class is labeled. */
export function uniformMaskBaseline(
  { counts }: EvaluationSums,
  { names, outputs }: TestedSamples,
): TrivialBaseline | undefined {
  const { pixels = noCounts } = counts;
  const dense = denseOf(pixels, outputs ** 2);
  const labeled = names.map((_, label) =>
    dense.subarray(label * outputs, (label + 1) * outputs).reduce((a, b) => a + b, 0),
  );
  const [most, classes] = [Math.max(...labeled), labeled.filter((count) => count > 0).length];
  if (classes < 2) return undefined;
  return {
    predictor: `always predicting ${JSON.stringify(names[labeled.indexOf(most)])}`,
    metric: 'meanIou',
    value: most / totalOf(pixels) / classes,
  };
}

export function maskDetails({ counts, kept }: EvaluationSums, { names, ids, outputs }: TestedSamples): TestDetails {
  const ious = classIous(counts.pixels ?? noCounts, outputs);
  return {
    worstMistakes: (kept.mistakes?.samples ?? []).map(({ sample, rank }) => ({
      id: ids.at(sample) ?? `sample ${sample}`,
      prediction: `${(100 * rank).toFixed(1)} % of its pixels are misclassified`,
    })),
    tables: [
      {
        title: 'IoU per class',
        columns: ['class', 'IoU'],
        rows: names.map((name, i) => [name, metricCell(ious[i])]),
      },
    ],
  };
}
