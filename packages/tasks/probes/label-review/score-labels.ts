// Scores each sample's label with a ridge probe that has not seen the sample's fold (ADR 62). The result does not depend on
// the order in which the features arrive.

import { groupBy } from '@thaw/common/data/group-by.ts';
import { actualSize } from '@thaw/common/data/size-factor.ts';
import { fromFloat16 } from '@thaw/common/tensors/half-precision.ts';
import { predictLabels } from '../probe-score.ts';
import { blockSamples, fitFoldProbes } from './fold-probes.ts';
import type { LabelScores } from './label-scores.ts';
import { reviewFoldCount } from './review-folds.ts';

export interface ReviewedFeatures {
  /** Each sample's class and fold. */
  readonly labels: Int32Array;
  readonly folds: Uint8Array;
  readonly classes: number;
  readonly width: number;
  /** The samples that have features, in ascending order. */
  readonly available: readonly number[];
  /** Yields finite float16 features in any order. It may leave out a sample. */
  read(samples: readonly number[]): AsyncIterable<readonly [sample: number, features: Uint8Array]>;
  /** A cancellation point. */
  pause(): Promise<void>;
}

/** Bounds the time and memory of the fit: 32 samples per feature, in 64 MiB. */
const fittedSamplesMax = 32_768;
/** Three times the head search's L2 penalty, because some labels are expected to be wrong. */
const penalty = 1;

/** A sample is not scored if the other folds lack its class, because the probe would always reject its label. */
export async function scoreLabels(data: ReviewedFeatures): Promise<LabelScores> {
  const { labels, folds, classes, width, available, pause } = data;
  const scores = { margins: new Float32Array(labels.length).fill(Number.NaN), rivals: new Int32Array(labels.length) };
  const chosen = fittedSubset(data);
  const { fitted, featuresAt } = await readFitted(data, chosen);
  const [fittedLabels, fittedFolds] = [labels, folds].map((all) => fitted.map((one) => all[one])) as [
    number[],
    number[],
  ];
  if (new Set(fittedFolds).size < 2) return scores;
  const foldBits = new Uint8Array(classes);
  for (const [i, label] of fittedLabels.entries())
    foldBits[label] = (foldBits[label] as number) | (1 << (fittedFolds[i] as number));
  const keep = (sample: number, row: Float64Array): void => {
    const label = labels[sample] as number;
    if (((foldBits[label] as number) & ~(1 << (folds[sample] as number))) === 0) return;
    const rival = rivalOf(row, label);
    scores.rivals[sample] = rival;
    scores.margins[sample] = (row[label] as number) - (row[rival] as number);
  };

  if (chosen.length === available.length && chosen.length <= width) {
    // The dual form has one unknown per sample, so a tiny job costs next to nothing.
    const examples = fittedLabels.map((label, i) => ({
      labels: [label],
      fold: fittedFolds[i] as number,
      features: featuresAt(i),
    }));
    for (const [i, row] of (await predictLabels(examples, classes, { penalty, pause })).entries())
      keep(fitted[i] as number, row);
    return scores;
  }
  const probes = await fitFoldProbes({ labels: fittedLabels, folds: fittedFolds, featuresAt }, classes, {
    penalty,
    pause,
  });
  const blocks = Array.from({ length: reviewFoldCount }, () => new Map<number, Float32Array>());
  const flush = async (fold: number): Promise<void> => {
    const block = blocks[fold] as Map<number, Float32Array>;
    const samples = [...block.keys()];
    for (const [i, row] of probes(fold, [...block.values()]).entries()) keep(samples[i] as number, row);
    block.clear();
    await pause();
  };
  const add = (sample: number, features: Float32Array): Promise<void> | undefined => {
    const fold = folds[sample] as number;
    return blocks[fold]?.set(sample, features).size === blockSamples ? flush(fold) : undefined;
  };
  for (const [i, sample] of fitted.entries()) await add(sample, featuresAt(i));
  const isChosen = new Set(chosen);
  for await (const [sample, row] of data.read(available.filter((one) => !isChosen.has(one))))
    await add(sample, fromFloat16(row));
  for (const [fold, block] of blocks.entries()) if (block.size > 0) await flush(fold);
  return scores;
}

/** Takes evenly spaced samples of each class. Small classes come first, and leave the rest of their share to the others. */
function fittedSubset({ available, labels }: ReviewedFeatures): number[] {
  const classes = [...groupBy(available, (sample) => labels[sample]).values()].sort((a, b) => a.length - b.length);
  let left = Math.max(actualSize(fittedSamplesMax), reviewFoldCount * classes.length);
  const chosen = classes.flatMap((members, position) => {
    const count = Math.min(members.length, Math.floor(left / (classes.length - position)));
    left -= count;
    return Array.from({ length: count }, (_, i) => members[Math.floor((i * members.length) / count)] as number);
  });
  return chosen.sort((a, b) => a - b);
}

/** Returns those of the samples that could be read, in their given order. */
async function readFitted({ read, width }: ReviewedFeatures, samples: readonly number[]) {
  const rowBytes = 2 * width;
  const bytes = new Uint8Array(samples.length * rowBytes);
  const offsets = new Map<number, number>();
  for await (const [sample, row] of read(samples)) {
    bytes.set(row, offsets.size * rowBytes);
    offsets.set(sample, offsets.size * rowBytes);
  }
  const fitted = samples.filter((sample) => offsets.has(sample));
  const featuresAt = (position: number): Float32Array => {
    const offset = offsets.get(fitted[position] as number) as number;
    return fromFloat16(bytes.subarray(offset, offset + rowBytes));
  };
  return { fitted, featuresAt };
}

function rivalOf(scores: Float64Array, label: number): number {
  let rival = label === 0 ? 1 : 0;
  for (let other = rival + 1; other < scores.length; other++)
    if (other !== label && (scores[other] as number) > (scores[rival] as number)) rival = other;
  return rival;
}
