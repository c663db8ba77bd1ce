// Compares the losses of two random samples with their definitions in plain arithmetic.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import '@tensorflow/tfjs-backend-cpu';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { actionDetection } from './action-detection/action-detection.ts';
import { chat } from './chat/chat.ts';
import { classification } from './classification/classification.ts';
import { instanceSegmentation } from './instance-segmentation/instance-segmentation.ts';
import { keypoints } from './keypoints/keypoints.ts';
import { languageModeling } from './language-modeling/language-modeling.ts';
import { multiLabel } from './multi-label/multi-label.ts';
import type { Batch, Learning, Objective } from './objective.ts';
import { questionAnswering } from './question-answering/question-answering.ts';
import { regression } from './regression/regression.ts';
import { tokenClassification } from './token-classification/token-classification.ts';

before(() => tf.setBackend('cpu'));

type Numbers = readonly number[];
const gamma = 1.5;
const skeleton = { names: ['nose', 'tail'], mirrored: [0, 1], sigmas: [1, 1], links: [] };

const sum = (all: Numbers): number => all.reduce((total, one) => total + one, 0);
const sigmoid = (x: number): number => 1 / (1 + Math.exp(-x));
const entropy = (p: number, wanted: number): number => -wanted * Math.log(p) - (1 - wanted) * Math.log(1 - p);
const distances = (outputs: Numbers): number[] => outputs.map((one) => 4 * Math.exp(one));
const paired = (a: Numbers, b: Numbers, of: (x: number, y: number) => number): number[] =>
  a.map((one, i) => of(one, b[i] as number));
const inGroups = (all: Numbers, length: number): Numbers[] =>
  Array.from({ length: all.length / length }, (_, i) => all.slice(i * length, (i + 1) * length));
/** Sums a loss over groups of outputs, each with its group of targets. */
const overGroups = (outputs: Numbers[], targets: Numbers[], of: (own: Numbers, wanted: Numbers) => number): number =>
  sum(outputs.map((own, i) => of(own, targets[i] as Numbers)));

/** Focal loss (Lin et al.) with alpha 0.25 and a prior bias of 4. */
function focal(output: number, wanted: number): number {
  const p = sigmoid(output - 4);
  return (0.25 * wanted + 0.75 * (1 - wanted)) * (wanted * (1 - p) + (1 - wanted) * p) ** gamma * entropy(p, wanted);
}

function crossEntropy(logits: Numbers, shares: Numbers): number {
  return sum(paired(logits, shares, (logit, share) => share * (Math.log(sum(logits.map(Math.exp))) - logit)));
}

/** 1 - GIoU of two boxes that share a cell. */
function boxError(outputs: Numbers, wanted: Numbers): number {
  const area = ([left = 0, top = 0, right = 0, bottom = 0]: Numbers): number => (left + right) * (top + bottom);
  const found = distances(outputs);
  const [common, hull] = [area(paired(found, wanted, Math.min)), area(paired(found, wanted, Math.max))];
  const union = area(found) + area(wanted) - common;
  return 1 - common / union + (hull - union) / hull;
}

/** The loss of two cells with boxes of one class, plus the extra channels in `more`. */
function besideBoxes(outputs: Numbers, targets: Numbers, more: (own: Numbers, wanted: Numbers) => number): number {
  const places = inGroups(outputs, outputs.length / 2);
  const ofBoxes = overGroups(places, inGroups(targets.slice(0, 14), 7), ([logit = 0, ...own], [is = 0, ...wanted]) => {
    const [ofBox = 0, ofClass = 0] = wanted.slice(4);
    return ofClass * focal(logit, is) + ofBox * boxError(own.slice(0, 4), wanted.slice(0, 4));
  });
  return (
    ofBoxes +
    more(
      places.flatMap((own) => own.slice(5)),
      targets.slice(14),
    )
  );
}

interface Case {
  readonly objective: Pick<Objective<never>, 'learning'>;
  /** The shape of one sample's outputs. */
  readonly shape: Numbers;
  readonly kind?: string;
  /** Further settings of the loss. */
  readonly settings?: object;
  defined(outputs: Numbers, targets: Numbers): number;
}

const cases: Readonly<Record<string, Case>> = {
  'action detection uses focal loss and temporal IoU': {
    objective: actionDetection,
    shape: [1, 3, 4],
    defined: (outputs, targets) =>
      overGroups(inGroups(outputs, 4), inGroups(targets, 6), (own, wanted) => {
        const [found, truth, [ofTime = 0, ofClass = 0]] = [distances(own.slice(2)), wanted.slice(2), wanted.slice(4)];
        const overlap = sum(paired(found, truth, Math.min)) / sum(paired(found, truth, Math.max));
        return ofClass * sum(paired(own.slice(0, 2), wanted, focal)) + ofTime * (1 - overlap);
      }),
  },
  'keypoints add L1 regression, L1 offset and focal heatmap losses': {
    objective: keypoints,
    shape: [1, 2, 15],
    defined: (outputs, targets) =>
      besideBoxes(outputs, targets, (more, ofMore) =>
        overGroups(inGroups(more, 5), inGroups(ofMore, 8), (own, wanted) => {
          const off = (found: Numbers, truth: Numbers) => sum(paired(found, truth, (a, b) => Math.abs(a - b)));
          const [, , ofGuess = 0, isNear = 0, ofNear = 0, , , ofWay = 0] = wanted;
          const near = ofNear * focal(own[2] as number, isNear);
          return (
            10 * ofGuess * off(own.slice(0, 2), wanted) + 8 * near + 4 * ofWay * off(own.slice(3), wanted.slice(5))
          );
        }),
      ),
  },
  'instance masks add foreground and box losses per cell': {
    objective: instanceSegmentation,
    shape: [2, 1, 85],
    defined: (outputs, targets) =>
      besideBoxes(outputs, targets, (more, ofMore) =>
        overGroups(inGroups(more, 5), inGroups(ofMore, 7), ([logit = 0, ...own], [share = 0, counts = 0, ...box]) => {
          return 8 * counts * entropy(sigmoid(logit), share) + (box[4] as number) * boxError(own, box.slice(0, 4));
        }),
      ),
  },
  'token classification uses weighted per-token cross-entropy': {
    objective: tokenClassification,
    shape: [4, 3],
    defined: (outputs, targets) => overGroups(inGroups(outputs, 3), inGroups(targets, 3), crossEntropy),
  },
  'question answering averages the start and end cross-entropies': {
    objective: questionAnswering,
    shape: [5, 2],
    defined(outputs, targets) {
      const ends = [0, 1].map((end) => outputs.filter((_, i) => i % 2 === end));
      return overGroups(ends, inGroups(targets, 5), crossEntropy) / 2;
    },
  },
  'multi-label classification uses mean binary cross-entropy': {
    objective: multiLabel,
    shape: [3],
    kind: 'binaryCrossEntropy',
    defined: (outputs, targets) => sum(paired(outputs.map(sigmoid), targets, entropy)) / 3,
  },
  'a smoothed class gives a part of its target to all classes evenly': {
    objective: classification,
    shape: [3],
    settings: { labelSmoothing: 0.3 },
    defined: (outputs, targets) =>
      crossEntropy(
        outputs,
        targets.map((share) => 0.7 * share + 0.1),
      ),
  },
  'a smoothed label turns a part of its target into one half': {
    objective: multiLabel,
    shape: [3],
    kind: 'binaryCrossEntropy',
    settings: { labelSmoothing: 0.3 },
    defined: (outputs, targets) =>
      sum(paired(outputs, targets, (logit, is) => entropy(sigmoid(logit), 0.7 * is + 0.15))) / 3,
  },
  'the focal loss weighs the smoothed target of each class by how improbable it is': {
    objective: classification,
    shape: [3],
    kind: 'focal',
    settings: { labelSmoothing: 0.3, alpha: 0.5 },
    defined(outputs, targets) {
      const rest = (logit: number): number => 1 - Math.exp(logit) / sum(outputs.map(Math.exp));
      return crossEntropy(
        outputs,
        paired(outputs, targets, (logit, share) => 0.5 * rest(logit) ** gamma * (0.7 * share + 0.1)),
      );
    },
  },
  'regression uses the error of the prediction': {
    objective: regression,
    shape: [1],
    kind: 'mse',
    defined: ([found = 0], [wanted = 0]) => (found - wanted) ** 2,
  },
};

for (const [name, { objective, shape, kind = 'crossEntropy', settings, defined }] of Object.entries(cases)) {
  test(name, () => {
    const stream = keyedStream(1, 'initialise', name);
    const drawn = (length: number, low: number, high: number): number[][] =>
      [0, 1].map(() => Array.from({ length }, () => low + (high - low) * stream.uniform()));
    const [numbers = 0, width = 1, height = 1] = shape.toReversed();
    const network = { outputs: numbers, grid: { height, width }, scale: { scale: 1, offset: 0 }, skeleton };
    const { targetSize, losses } = objective.learning;
    const [outputs, targets] = [
      drawn(height * width * numbers, -4, 1),
      drawn(targetSize?.(network) ?? numbers, 0.1, 1),
    ];
    const found = tf.tidy(() => {
      const batch = { outputs: tf.tensor(outputs.flat(), [2, ...shape]), targets: tf.tensor(targets), skeleton };
      return losses(tf, batch, { kind, gamma, labelSmoothing: 0, ...settings }).dataSync();
    });
    assertNear(
      found,
      outputs.map((own, sample) => defined(own, targets[sample] as Numbers)),
    );
  });
}

/** Logits of three tokens, of which one is the most probable. */
const favouring = (token: number): number[] => [0, 1, 2].map((one) => (one === token ? 1 : 0));
const [ofRight, ofWrong] = [Math.log(Math.E + 2) - 1, Math.log(Math.E + 2)];
const texts = [[0, 1, 2, 1], [2, 2, 0, 0]]; // biome-ignore format: a table
const anyLoss = { kind: 'nextToken' };

/** Checks the losses of training, and the losses and metrics of an evaluation. */
function assertJudged(
  { losses, perToken: byPlace }: Pick<Learning, 'losses' | 'perToken'>,
  batch: Batch,
  expected: { readonly losses: number[]; readonly figures: number[] },
): void {
  assertNear(losses(tf, batch, anyLoss).dataSync(), expected.losses);
  assert.ok(byPlace);
  const [logits, tokens] = [tf.reshape(batch.outputs, [-1, 3]), byPlace.tokens(tf, batch)];
  const judged = [byPlace.loss(tf, logits, tokens), byPlace.metric(tf, logits, tokens)];
  const means = judged.flatMap((values) => [...byPlace.mean(tf, values, batch).dataSync()]);
  assertNear(means, [...expected.losses, ...expected.figures]);
}

test('the language modeling loss is the next-token cross-entropy over all positions but the last', () => {
  const foretold = [[1, 2, 0, 1], [0, 0, 1, 0]]; // biome-ignore format: a table
  tf.tidy(() => {
    const batch = { outputs: tf.tensor(foretold.map((text) => text.map(favouring))), targets: tf.tensor(texts) };
    const losses = [(2 * ofRight + ofWrong) / 3, (ofRight + 2 * ofWrong) / 3];
    assertJudged(languageModeling.learning, batch, { losses, figures: [2 / 3, 1 / 3] });
  });
});

test('the chat loss is averaged over the reply token positions only, excluding padding', () => {
  const foretold = [[2, 0], [0, 1]]; // biome-ignore format: a table
  tf.tidy(() => {
    const lossPositions = { at: tf.tensor1d([1, 2, 5, 5], 'int32'), count: tf.tensor2d([1, 1, 1, 0], [2, 2]) };
    const batch = {
      outputs: tf.tensor(foretold.map((text) => text.map(favouring))),
      targets: tf.tensor(texts),
      lossPositions,
    };
    assertJudged(chat.learning, batch, { losses: [(ofRight + ofWrong) / 2, ofRight], figures: [1 / 2, 1] });
  });
});
