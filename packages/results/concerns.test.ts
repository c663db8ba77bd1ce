import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Label, tagSet } from '@thaw/common/labels/label.ts';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { unscaled } from '@thaw/graph/output-spec.ts';
import { classification } from '@thaw/tasks/objectives/classification/classification.ts';
import { multiLabel } from '@thaw/tasks/objectives/multi-label/multi-label.ts';
import { objectDetection } from '@thaw/tasks/objectives/object-detection/object-detection.ts';
import type { Objective } from '@thaw/tasks/objectives/objective.ts';
import { regression } from '@thaw/tasks/objectives/regression/regression.ts';
import { semanticSegmentation } from '@thaw/tasks/objectives/semantic-segmentation/semantic-segmentation.ts';
import { evaluated } from '@thaw/tasks/objectives/testing/evaluated.ts';
import { concernsOf } from './concerns.ts';

const empty = { loss: 0.5, count: 20, epoch: 0, badSamples: 0, worstMistakes: [] };
const kindsOf = (metrics: object, more: object = {}) =>
  concernsOf({ test: { ...empty, ...metrics }, ...more }).map(({ kind }) => kind);

test('a model with constant predictions scores exactly the trivial baseline, and causes a warning', () => {
  const size = { width: 2, height: 2 };
  const cases: [Objective, number[], Label[]][] = [
    [classification, [0.25, 0.75], [0, 1, 1]],
    [regression, [2], [1, 2, 3]],
    [multiLabel, [0.5, 0.5], [tagSet([0]), tagSet([0, 1]), tagSet([])]],
    [semanticSegmentation, [0.25, 0.75], [{ kind: 'mask', ...size, classes: Uint8Array.of(0, 1, 1, 1) }]],
    [
      objectDetection,
      Array(6).fill(-30),
      [{ kind: 'boxes', ...size, boxes: [{ label: 0, isIgnored: false, edges: [0, 0, 1, 1] }] }],
    ],
  ];
  for (const [objective, outputs, labels] of cases) {
    const model = {
      outputs: outputs.length,
      scale: unscaled,
      grid: { width: 1, height: 1 },
      names: ['a', 'b'],
      ids: [],
    };
    const { sums, metrics } = evaluated(
      objective,
      model,
      labels.map((label) => ({ label, outputs })),
    );
    const trivialBaseline = objective.evaluation.trivialBaseline?.(sums, model) ?? assert.fail();
    assertNear([metrics[trivialBaseline.metric]], [trivialBaseline.value]);
    assert.deepEqual(kindsOf({ ...metrics, trivialBaseline }), ['noBetterThanBaseline']);
  }
});

test('a score is flagged as possible noise if its confidence interval includes the trivial baseline', () => {
  const from = (low: number) =>
    kindsOf({
      accuracy: 0.75,
      trivialBaseline: { metric: 'accuracy', value: 0.5 },
      uncertainty: { intervals: { accuracy: [low, 0.9] } },
    });
  assert.deepEqual([from(0.41), from(0.6)], [['withinNoise'], []]);
});

test('a classifier is flagged if its loss is worse than that of predicting uniform probabilities', () => {
  const chanceLoss = classification.evaluation.chanceLoss?.({ kind: 'crossEntropy' }, { outputs: 2, scale: unscaled });
  assert.deepEqual(
    [0.7, 0.69].map((loss) => kindsOf({ loss, chanceLoss })),
    [['lossWorseThanChance'], []],
  );
});

test("a warning is given if fine-tuning does not lower a language model's perplexity", () => {
  assert.deepEqual(
    [5, 4].map((perplexity) => kindsOf({ perplexity }, { baseline: { perplexity: 4.5 } })),
    [['noBetterThanBaseline'], []],
  );
});

test('an official split with leakage causes a warning', () => {
  assert.deepEqual([kindsOf({ leaked: 3 }), kindsOf({})], [['leakyOfficialSplit'], []]);
});
