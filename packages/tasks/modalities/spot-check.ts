// Spot-checks a split for samples that a model cannot learn from: unreadable files, or all samples in one solid color.

import { plural } from '@thaw/common/text/number-text.ts';
import type { UnreadSample } from './modality.ts';

/** Minimum difference between the darkest and brightest pixel over all samples, in levels of 255. */
const contrastMin = 4;

interface SplitLabels {
  /** The split's name, such as `train`. */
  readonly set: string;
  /** The word for one sample, such as `image`. */
  readonly noun: string;
}

interface InspectedSample {
  readonly id: string;
  /** Darkest and brightest level of a sample; null if it cannot be read. */
  readonly levels: readonly [number, number] | null;
  readonly reason: string;
}

/** Decodes a downscaled sample to pixel values. Throws if the sample is unreadable. */
type LevelsOf = (bytes: Uint8Array, sample: UnreadSample) => Promise<Uint8Array>;

export async function spotCheckWarnings(
  labels: SplitLabels,
  samples: readonly UnreadSample[],
  levelsOf: LevelsOf,
): Promise<string[]> {
  const inspected = await Promise.all(samples.map((sample) => inspect(sample, levelsOf)));
  return [...unreadable(labels, inspected), ...solidColor(labels, inspected)];
}

async function inspect(sample: UnreadSample, levelsOf: LevelsOf): Promise<InspectedSample> {
  const { id } = sample;
  try {
    const levels = await levelsOf(await sample.read(), sample);
    return { id, levels: rangeOf(levels), reason: '' };
  } catch (thrown) {
    const reason = thrown instanceof Error ? thrown.message : String(thrown);
    return { id, levels: null, reason: reason.trim().split('\n')[0] ?? '' };
  }
}

function rangeOf(levels: Uint8Array): [number, number] {
  return levels.reduce<[number, number]>(
    ([least, most], level) => [Math.min(least, level), Math.max(most, level)],
    [255, 0],
  );
}

function unreadable({ set, noun }: SplitLabels, inspected: readonly InspectedSample[]): string[] {
  const bad = inspected.filter(({ levels }) => levels === null);
  const [first] = bad;
  if (!first) return [];
  const found = `${bad.length} of ${plural(inspected.length, `${set} ${noun}`)} checked cannot be read`;
  return [`${found} and would be skipped: ${first.id}: ${first.reason}`];
}

function solidColor({ set, noun }: SplitLabels, inspected: readonly InspectedSample[]): string[] {
  const levels = inspected.flatMap((one) => (one.levels ? [one.levels] : []));
  if (levels.length < 2) return [];
  const [least, most] = [Math.min(...levels.map(([low]) => low)), Math.max(...levels.map(([, high]) => high))];
  if (most - least >= contrastMin) return [];
  const color = most < 2 * contrastMin ? 'black' : least > 255 - 2 * contrastMin ? 'white' : 'the same gray';
  return [
    `all ${levels.length} ${set} ${noun}s checked are ${color}, so a model cannot learn from them: ` +
      'check the files and how they were saved',
  ];
}
