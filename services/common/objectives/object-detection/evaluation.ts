// Accumulates detections during evaluation and computes mAP from the counts. Action segments are treated as boxes of
// equal height.

import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import type { EvaluationSums } from '../../evaluation/evaluation-sums.ts';
import { sparseProblem } from '../../evaluation/sparse-counts.ts';
import { keptProblem } from '../../evaluation/totals.ts';
import type { Metrics } from '../../results/figures.ts';
import { aboutRegions } from '../kept-regions.ts';
import type { Boxes } from '../label.ts';
import type { Asked, Counting, Evaluation, Expected, Outputs } from '../objective.ts';
import { averagePrecisions, countBoxes, foundIn } from './average-precision.ts';
import type { Detection } from './detection.ts';
import { foundMax, type Judged } from './match-boxes.ts';
import { detectionDetails } from './test-details.ts';

export function detectionEvaluation(detection: Detection): Evaluation<Boxes> {
  return {
    counting: (asked) => countingOf(detection, asked),
    problem: (...found) => problemIn(detection, ...found),
    metrics: (...counted) => metricsOf(detection, ...counted),
    details: (...tested) => detectionDetails(detection, ...tested),
  };
}

function countingOf(detection: Detection, asked: Asked): Counting<Boxes> {
  return {
    add(part, answered) {
      const { classes, shown } = detection.judge(answered, asked, part);
      let wrong = 0;
      for (const [label, ofClass] of classes.entries()) {
        countBoxes(part, label, ofClass);
        wrong += mistakesIn(detection, ofClass.found, ofClass.objects);
      }
      if (!asked.isTest || wrong === 0) return;
      const { width, height } = answered.label;
      const about = aboutRegions({ kind: 'boxes', width, height, boxes: shown(detection.shownMin) });
      part.keep('mistakes', { sample: answered.sample, rank: wrong, about });
    },
    counts: () => ({}),
  };
}

/** Counts an image's false negatives and false positives at IoU 0.5 and the default confidence threshold. */
function mistakesIn({ half, shownMin }: Detection, found: readonly Judged[], objects: number): number {
  const bit = 1 << half;
  const sure = found.filter(({ score }) => score >= shownMin);
  const right = sure.filter((one) => one.right & bit).length;
  const ignored = sure.filter((one) => one.ignored & bit).length;
  return objects - right + (sure.length - right - ignored);
}

/** The number of histogram cells: one per float32 bit pattern from 0 to 1. */
const cellsMax = 0x3f800001;

function problemIn({ edges }: Detection, { parts }: Evaluated__Output, { samples, outputs }: Expected): string | null {
  for (const { part, count, sums, counts, kept } of parts) {
    const odd = Object.entries(counts).flatMap(([name, one]) => {
      const problem = sparseProblem(one, name === 'objects' ? outputs - edges : cellsMax);
      return problem ? [`has ${name} with ${problem}`] : [];
    })[0];
    const found = foundIn(counts);
    const foundAtMost = foundMax * count * (outputs - edges);
    const problem =
      (count > 0 && !('loss' in sums) ? 'has no sum of loss' : null) ??
      odd ??
      (found > foundAtMost ? `has ${found} boxes for ${count} samples; expected at most ${foundAtMost}` : null) ??
      keptProblem(kept.mistakes?.samples ?? [], samples);
    if (problem) return `reported part ${part}, which ${problem}`;
  }
  return null;
}

function metricsOf(
  { edges, figures }: Detection,
  { sums, counts, count }: EvaluationSums,
  { outputs }: Outputs,
): Metrics {
  const known = averagePrecisions(counts, outputs - edges).filter((one) => one !== null);
  return { loss: count === 0 ? 0 : (sums.loss ?? 0) / 2 ** 24 / count, ...figures(known), count };
}
