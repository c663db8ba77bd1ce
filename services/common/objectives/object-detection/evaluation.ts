// Accumulates detections during evaluation and computes mAP from the counts. Action segments are treated as boxes of
// equal height.

import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import type { EvaluationSums } from '../../evaluation/evaluation-sums.ts';
import { sparseProblem } from '../../evaluation/sparse-counts.ts';
import { retainedSamplesProblem } from '../../evaluation/totals.ts';
import type { Metrics } from '../../results/measurements.ts';
import type { Boxes } from '../label.ts';
import type { Accumulator, Evaluation, EvaluationRequest, Expected, OutputSpec } from '../objective.ts';
import { encodeRetainedAnnotations } from '../retained-annotations.ts';
import { averagePrecisions, countBoxes, detectionCount } from './average-precision.ts';
import type { DetectionTask } from './detection-task.ts';
import { detectionsMax, type MatchedDetection } from './match-boxes.ts';
import { detectionDetails } from './test-details.ts';

export function detectionEvaluation(detection: DetectionTask): Evaluation<Boxes> {
  return {
    accumulator: (request) => accumulatorOf(detection, request),
    problem: (...found) => problemIn(detection, ...found),
    metrics: (...counted) => metricsOf(detection, ...counted),
    details: (...tested) => detectionDetails(detection, ...tested),
  };
}

function accumulatorOf(detection: DetectionTask, request: EvaluationRequest): Accumulator<Boxes> {
  return {
    add(part, evaluated) {
      const { classes, shown } = detection.match(evaluated, request, part);
      let errorCount = 0;
      for (const [label, classStats] of classes.entries()) {
        countBoxes(part, label, classStats);
        errorCount += mistakesIn(detection, classStats.found, classStats.objects);
      }
      if (!request.isTest || errorCount === 0) return;
      const { width, height } = evaluated.label;
      const about = encodeRetainedAnnotations({
        kind: 'boxes',
        width,
        height,
        boxes: shown(detection.defaultConfidenceThreshold),
      });
      part.keep('mistakes', { sample: evaluated.sample, rank: errorCount, about });
    },
    counts: () => ({}),
  };
}

/** Counts an image's false negatives and false positives at IoU 0.5 and the default confidence threshold. */
function mistakesIn(
  { iou50Index, defaultConfidenceThreshold }: DetectionTask,
  found: readonly MatchedDetection[],
  objects: number,
): number {
  const bit = 1 << iou50Index;
  const confident = found.filter(({ score }) => score >= defaultConfidenceThreshold);
  const truePositives = confident.filter((one) => one.right & bit).length;
  const ignored = confident.filter((one) => one.ignored & bit).length;
  return objects - truePositives + (confident.length - truePositives - ignored);
}

/** The number of histogram cells: one per float32 bit pattern from 0 to 1. */
const cellsMax = 0x3f800001;

function problemIn(
  { edges }: DetectionTask,
  { parts }: Evaluated__Output,
  { samples, outputs }: Expected,
): string | null {
  for (const { part, count, sums, counts, kept } of parts) {
    const countsProblem = Object.entries(counts).flatMap(([name, one]) => {
      const problem = sparseProblem(one, name === 'objects' ? outputs - edges : cellsMax);
      return problem ? [`has ${name} with ${problem}`] : [];
    })[0];
    const found = detectionCount(counts);
    const foundAtMost = detectionsMax * count * (outputs - edges);
    const problem =
      (count > 0 && !('loss' in sums) ? 'has no sum of loss' : null) ??
      countsProblem ??
      (found > foundAtMost ? `has ${found} boxes for ${count} samples; expected at most ${foundAtMost}` : null) ??
      retainedSamplesProblem(kept.mistakes?.samples ?? [], samples);
    if (problem) return `reported part ${part}, which ${problem}`;
  }
  return null;
}

function metricsOf(
  { edges, metrics }: DetectionTask,
  { sums, counts, count }: EvaluationSums,
  { outputs }: OutputSpec,
): Metrics {
  const known = averagePrecisions(counts, outputs - edges).filter((one) => one !== null);
  return { loss: count === 0 ? 0 : (sums.loss ?? 0) / 2 ** 24 / count, ...metrics(known), count };
}
