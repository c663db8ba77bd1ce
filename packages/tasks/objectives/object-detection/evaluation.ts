// Accumulates detections during evaluation and computes mAP from the counts. Action segments are treated as boxes of
// equal height.

import type { Boxes } from '@thaw/common/labels/label.ts';
import type { OutputSpec } from '@thaw/graph/output-spec.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import { type EvaluationSums, problemInParts } from '../../evaluation/evaluation-sums.ts';
import type { Metrics } from '../../evaluation/measurements.ts';
import { sparseProblem } from '../../evaluation/sparse-counts.ts';
import { retainedSamplesProblem, type Tally } from '../../evaluation/totals.ts';
import type { Accumulator, Evaluation, EvaluationRequest, Expected } from '../objective.ts';
import { encodeRetainedAnnotations } from '../retained-annotations.ts';
import { averagePrecisions, countBoxes, detectionCount } from './average-precision.ts';
import type { ClassMatches, DetectionTask } from './detection-task.ts';
import { detectionsMax } from './match-boxes.ts';
import { countPredictions, shrunkThreshold, tuneConfidenceThreshold } from './operating-point.ts';
import { detectionDetails } from './test-details.ts';

export function detectionEvaluation(detection: DetectionTask): Evaluation<Boxes> {
  return {
    accumulator: (request) => accumulatorOf(detection, request),
    confidenceThreshold: {
      fallback: detection.defaultConfidenceThreshold,
      tune: (sums) => thresholdOf(detection, sums),
    },
    problem: (...found) => problemIn(detection, ...found),
    metrics: (...counted) => metricsOf(detection, ...counted),
    trivialBaseline() {
      const [metric = ''] = Object.keys(detection.metrics([]));
      return { predictor: `predicting no ${detection.noun}s`, metric, value: 0 };
    },
    details: (...tested) => detectionDetails(detection, ...tested),
  };
}

function thresholdOf(detection: DetectionTask, sums: Pick<EvaluationSums, 'counts'>): number | undefined {
  const tuned = tuneConfidenceThreshold(sums);
  return tuned && detection.shrinksThreshold
    ? shrunkThreshold(tuned, sums, detection.defaultConfidenceThreshold)
    : tuned;
}

function accumulatorOf(detection: DetectionTask, request: EvaluationRequest): Accumulator<Boxes> {
  const { isTest, isForThresholds, confidenceThreshold: threshold = detection.defaultConfidenceThreshold } = request;
  const needsPredictions = isTest || isForThresholds;
  const { matchVideo } = detection;
  const isByVideo = request.isByVideo && matchVideo;
  return {
    add(part, evaluated) {
      const { classes, predicted, shown } = detection.match(evaluated, request, part);
      if (!isByVideo) countAll(part, classes);
      if (!needsPredictions) return;
      const predictions = predicted();
      if (!matchVideo) countPredictions(part, predictions, threshold);
      const errorCount = predictions.reduce((sum, matches) => sum + mistakesIn(matches, threshold), 0);
      if (!isTest) return;
      const { width, height } = evaluated.label;
      const boxes = shown(threshold);
      const retained = {
        sample: evaluated.sample,
        about: encodeRetainedAnnotations({ kind: 'boxes', width, height, boxes }),
      };
      if (errorCount > 0) part.keep('mistakes', { ...retained, rank: errorCount });
      else if (boxes.length > 0 && !matchVideo) part.keep('correct', { ...retained, rank: 0 });
    },
    ...((needsPredictions || isByVideo) &&
      matchVideo && {
        addVideo(part, video) {
          const { classes, predicted } = matchVideo(video, request);
          if (isByVideo) countAll(part, classes);
          if (needsPredictions) countPredictions(part, predicted(), threshold);
        },
      }),
    counts: () => ({}),
  };
}

function countAll(part: Tally, classes: readonly ClassMatches[]): void {
  for (const [label, matches] of classes.entries()) countBoxes(part, label, matches);
}

/** Counts the false negatives and false positives at IoU 0.5 and a confidence threshold. */
function mistakesIn({ found, objects }: ClassMatches, threshold: number): number {
  const confident = found.filter(({ score }) => score >= threshold);
  const truePositives = confident.filter((one) => one.right & 1).length;
  const ignored = confident.filter((one) => one.ignored & 1).length;
  return objects - truePositives + (confident.length - truePositives - ignored);
}

/** The number of histogram cells: one per float32 bit pattern from 0 to 1. */
const cellsMax = 0x3f800001;

function problemIn(
  { edges, matchVideo }: DetectionTask,
  evaluated: Evaluated__Output,
  { samples, outputs }: Expected,
): string | null {
  return problemInParts(evaluated, samples, ({ count, counts, kept }) => {
    const countsProblem = Object.entries(counts).flatMap(([name, one]) => {
      const problem = sparseProblem(one, name === 'objects' ? outputs - edges : cellsMax);
      return problem ? [`has ${name} with ${problem}`] : [];
    })[0];
    const found = detectionCount(counts);
    // A video belongs to the part that has its first chunk.
    const foundAtMost = detectionsMax * (matchVideo ? samples : count) * (outputs - edges);
    return (
      countsProblem ??
      (found > foundAtMost ? `has ${found} boxes for ${count} samples; expected at most ${foundAtMost}` : null) ??
      retainedSamplesProblem(kept.correct?.samples ?? [], samples)
    );
  });
}

function metricsOf(
  { edges, metrics }: DetectionTask,
  { sums, counts, count }: EvaluationSums,
  { outputs }: OutputSpec,
): Metrics {
  const known = averagePrecisions(counts, outputs - edges).filter((one) => one !== null);
  return { loss: count === 0 ? 0 : (sums.loss ?? 0) / 2 ** 24 / count, ...metrics(known), count };
}
