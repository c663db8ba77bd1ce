// A thread that scores the poolings of one depth of a head search, and then ends.

import { parentPort, workerData } from 'node:worker_threads';
import { type ClipPooling, poolClip } from '@thaw/graph/head-search/clip-pooling.ts';
import { canCrossValidate, type Example, predictLabels, probeAccuracy, probeAveragePrecision } from './probe-score.ts';

export interface ProbeProblem {
  /** The stored features of all samples, [samples, ...shape]. */
  readonly features: Float32Array<ArrayBuffer>;
  readonly shape: readonly number[];
  /** Null for an unreadable sample. */
  readonly samples: readonly (Omit<Example, 'features'> | null)[];
  readonly poolings: readonly ClipPooling[];
  readonly classes: number;
  readonly hasTags: boolean;
  readonly penalty: number;
}

/** The thread posts one for each pooling, in order, and null whenever it has made progress. */
export interface ProbeScore {
  readonly score: number;
  readonly samples: number;
}

const { features, shape, samples, poolings, classes, hasTags, penalty } = workerData as ProbeProblem;
const post = (message: ProbeScore | null): void => parentPort?.postMessage(message);

function examplesFor(pooling: ClipPooling): Example[] {
  const floats = features.length / samples.length;
  return samples.flatMap((sample, row) => {
    const pooled = sample && poolClip(features.subarray(row * floats, (row + 1) * floats), shape, pooling);
    // Every pooling covers all features, so they all leave out the same samples.
    return sample && pooled?.every(Number.isFinite) ? [{ ...sample, features: pooled }] : [];
  });
}

async function scoreOf(examples: readonly Example[]): Promise<number> {
  if (!canCrossValidate(examples)) return 0;
  const predictions = await predictLabels(examples, classes, { penalty, pause: async () => post(null) });
  return (hasTags ? probeAveragePrecision : probeAccuracy)(examples, predictions);
}

async function scoreAll(): Promise<void> {
  for (const pooling of poolings) {
    const examples = examplesFor(pooling);
    post({ score: await scoreOf(examples), samples: examples.length });
  }
}

void scoreAll();
