import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EvaluationSums } from '../../evaluation/evaluation-sums.ts';
import { newTally } from '../../evaluation/totals.ts';
import { baseDistance, priorBias } from '../object-detection/fcos.ts';
import { actionDetection } from './action-detection.ts';

type Found = readonly [step: number, label: number, score: number];

/** The outputs for a video of 40 one-second steps and two classes. Each segment lasts three seconds. */
function outputsOf(found: readonly Found[]): Float32Array {
  const outputs = new Float32Array(4 * 40).fill(-12);
  for (const [step, label, score] of found) {
    outputs[4 * step + label] = priorBias + Math.log(score / (1 - score));
    outputs.fill(Math.log(1.5 / baseDistance), 4 * step + 2, 4 * step + 4);
  }
  return outputs;
}

/** Evaluates a video of two chunks, in which `correct` are the labeled actions. */
function evaluated(correct: readonly Found[], wrong: readonly Found[], request: object): EvaluationSums {
  const model = {
    outputs: 4,
    grid: { height: 1, width: 20 },
    samples: 2,
    temperatures: [],
    isTest: false,
    scale: { scale: 1, offset: 0 },
  };
  const segments = correct.map(
    ([step, label]) => ({ label, edges: [step - 1, 0, step + 2, 1], isIgnored: false }) as const,
  );
  const video = { rows: [0, 1], seconds: 40, windows: 20, windowsPerChunk: 10, windowSeconds: 2, segments };
  const tally = newTally();
  const accumulator = actionDetection.evaluation.accumulator({ ...model, ...request });
  accumulator.addVideo?.(tally, { ...video, outputs: outputsOf([...correct, ...wrong]) });
  return { ...tally.totals(), count: 2 } as EvaluationSums;
}

const simultaneous: Found[] = [
  [19, 0, 0.9],
  [19, 1, 0.6],
];

test('two actions in the same time span are both predicted, each with its own score', () => {
  const size = { width: 40, height: 1 };
  const context = { grid: size, size, placement: size } as never;
  const { moments = [] } = actionDetection.predictions.format(
    'a.mp4',
    outputsOf(simultaneous),
    ['dig', 'eat'],
    context,
  );
  assert.deepEqual(
    moments.map((one) => `${one.class} ${one.start}-${one.end} ${one.score.toFixed(2)}`),
    ['dig 18-21 0.90', 'eat 18-21 0.60'],
  );
});

test('action detection mAP on the test set is computed over whole videos', () => {
  const sums = evaluated(simultaneous, [[5, 1, 0.7]], { isTest: true, isByVideo: true });
  const { momentMap } = actionDetection.evaluation.metrics(sums, { outputs: 4 } as never) as { momentMap?: number };
  assert.equal(momentMap?.toFixed(6), '0.750000');
});

test('with few labeled actions, the tuned confidence threshold stays closer to the default', () => {
  const tuned = (count: number, score: number, falseScore: number) => {
    const correct = Array.from({ length: count }, (_, i): Found => [2 + 4 * (i >> 1), i % 2, score]);
    const sums = evaluated(correct, [[38, 0, falseScore]], { isForThresholds: true });
    return actionDetection.evaluation.confidenceThreshold?.tune(sums);
  };
  assert.deepEqual([tuned(2, 0.9, 0.7), tuned(18, 0.9, 0.7), tuned(2, 0.2, 0.05)], [0.35, 0.57, 0.1]);
});
