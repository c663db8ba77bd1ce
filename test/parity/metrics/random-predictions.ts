// Seeded random labels and predictions for detection and segmentation, scored by both Thaw and the reference tools.

import { keyedStream, type RandomStream } from '@thaw/common/random/stream.ts';

/** Left, top, width and height. */
type Box = readonly [number, number, number, number];

export interface DrawnBoxes {
  readonly classes: number;
  readonly pictures: readonly {
    readonly truths: readonly { readonly label: number; readonly box: Box; readonly isCrowd: boolean }[];
    readonly found: readonly { readonly label: number; readonly box: Box; readonly score: number }[];
  }[];
}

/** `scores` is the number of distinct scores. */
export function drawnBoxes(set: number, scores: number): DrawnBoxes {
  const stream = keyedStream(7, 'probe', 'boxes', scores, set);
  const classes = 1 + stream.below(4);
  const anywhere = (): Box => [
    between(stream, 0, 300),
    between(stream, 0, 300),
    between(stream, 5, 200),
    between(stream, 5, 200),
  ];
  const near = ([left, top, width, height]: Box): Box => [
    left + between(stream, -15, 15),
    top + between(stream, -15, 15),
    width * between(stream, 0.75, 1.3),
    height * between(stream, 0.75, 1.3),
  ];
  const score = (): number => Math.fround((1 + stream.below(scores)) / (scores + 1));
  const images = times(1 + stream.below(12), () => {
    const truths = times(stream.below(9), () => {
      return { label: stream.below(classes), box: anywhere(), isCrowd: stream.uniform() < 0.1 };
    });
    const found = truths.flatMap(({ label, box }) => {
      return times(stream.below(4), () => ({ label, box: near(box), score: score() }));
    });
    // At most a hundred detections count per image and class.
    const wrongs = stream.below(20) === 0 ? 250 : stream.below(6);
    const wrong = times(wrongs, () => ({ label: stream.below(classes), box: anywhere(), score: score() }));
    return { truths, found: [...found, ...wrong] };
  });
  return { classes, pictures: images };
}

export interface DrawnMasks {
  readonly classes: number;
  readonly width: number;
  readonly height: number;
  /** Per-pixel classes. A ground truth of 255 is unlabeled. */
  readonly pictures: readonly { readonly truth: readonly number[]; readonly found: readonly number[] }[];
}

/** Some classes occur in neither labels nor predictions, and some in only one of them. */
export function drawnMasks(set: number): DrawnMasks {
  const stream = keyedStream(7, 'probe', 'masks', set);
  const [classes, width, height] = [2 + stream.below(6), 3 + stream.below(6), 3 + stream.below(6)];
  const [known, given] = [1 + stream.below(classes), 1 + stream.below(classes)];
  const right = stream.uniform();
  const images = times(1 + stream.below(4), () => {
    const truth = times(width * height, () => (stream.uniform() < 0.1 ? 255 : stream.below(known)));
    const found = truth.map((label) => (label !== 255 && stream.uniform() < right ? label : stream.below(given)));
    return { truth, found };
  });
  return { classes, width, height, pictures: images };
}

export function times<T>(count: number, make: () => T): T[] {
  return Array.from({ length: count }, make);
}

export function between(stream: RandomStream, low: number, high: number): number {
  return low + (high - low) * stream.uniform();
}

export interface DrawnTags {
  /** Decision threshold of each label. */
  readonly thresholds: readonly number[];
  readonly samples: readonly { readonly tags: readonly number[]; readonly probabilities: readonly number[] }[];
}

/** `scores` is the number of distinct probabilities. Some labels have no samples, and some samples have no labels. */
export function drawnTags(set: number, scores: number): DrawnTags {
  const stream = keyedStream(7, 'probe', 'tags', scores, set);
  const score = (low: number): number => Math.fround(low + ((1 - low) * stream.below(scores)) / scores);
  const labels = times(2 + stream.below(7), () => ({ share: stream.uniform() ** 3, skill: stream.uniform() }));
  const samples = times(1 + stream.below(60), () => {
    const own = labels.map(({ share }) => stream.uniform() < share);
    const probabilities = labels.map(({ skill }, label) => score(own[label] ? skill : 0));
    return { tags: own.flatMap((isOwn, label) => (isOwn ? [label] : [])), probabilities };
  });
  return { thresholds: labels.map(() => score(0)), samples };
}
