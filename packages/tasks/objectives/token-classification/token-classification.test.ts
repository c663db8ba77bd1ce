import assert from 'node:assert/strict';
import { test } from 'node:test';
import { identityAffine } from '@thaw/common/labels/affine.ts';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { unscaled as scale } from '@thaw/graph/output-spec.ts';
import { evaluated } from '../testing/evaluated.ts';
import { tagsOf, typesIn } from './bio-tags.ts';
import { tokenClassification } from './token-classification.ts';

const names = tagsOf(['LOC', 'PER']);
const numbersOf = (tags: string): number[] => tags.split(' ').map((tag) => names.indexOf(tag));

test('an entity is correct if its type, first word and last word match', () => {
  const label = {
    kind: 'mask',
    width: 4,
    height: 1,
    classes: Uint8Array.from(numbersOf('B-LOC I-LOC O B-PER')),
  } as const;
  for (const [told, f1, accuracy, mistakes] of [
    ['B-LOC I-LOC O B-PER', 1, 1, 0],
    ['B-PER I-PER O B-PER', 0.5, 0.5, 2],
    ['O B-LOC O B-PER', 0.5, 0.5, 2],
    ['B-LOC O O B-PER', 0.5, 0.75, 2],
    ['O O O B-PER', 2 / 3, 0.5, 1],
    ['B-LOC I-LOC B-LOC B-PER', 0.8, 0.75, 1],
  ] as const) {
    // Every later class is as probable, and loses to the first.
    const outputs = numbersOf(told).flatMap((tag) => names.map((_, other) => (other >= tag ? 0.2 : 0)));
    const { metrics, sums } = evaluated(tokenClassification, { outputs: 5, scale }, [{ label, outputs }]);
    assertNear(
      [metrics.entityF1, metrics.tokenAccuracy, sums.kept.mistakes?.samples[0]?.rank ?? 0],
      [f1, accuracy, mistakes],
    );
  }
});

test("an entity's confidence comes from its words, and a text's uncertainty from its least certain word", () => {
  const words = [
    { text: 'Ada', start: 0, end: 3, token: 1 },
    { text: 'in', start: 4, end: 6, token: 2 },
    { text: 'Rome', start: 7, end: 11, token: 3 },
  ];
  const outputs = Float32Array.of(
    ...[0.2, 0.2, 0.2, 0.2, 0.2],
    ...[0.25, 0, 0, 0.75, 0],
    ...[1, 0, 0, 0, 0],
    ...[0.25, 0.5, 0, 0.25, 0],
  );
  const size = { width: 4, height: 1 };
  const seen = { outputs: 5, scale, size, placement: { ...size, map: identityAffine }, words };
  const entities = [
    { class: 'PER', text: 'Ada', start: 0, end: 3, score: 0.75 },
    { class: 'LOC', text: 'Rome', start: 7, end: 11, score: 0.5 },
  ];
  const { format: answer, suggest } = tokenClassification.predictions;
  assert.deepEqual(answer('a', outputs, names, seen), {
    fields: { entities },
    shown: [
      ['PER: Ada', '0.75'],
      ['LOC: Rome', '0.50'],
    ],
  });
  assert.deepEqual(suggest?.(outputs, names, seen), { doubt: 0.75, label: { kind: 'entities', entities } });
  const undecided = { ...seen, words: [{ text: 'Hm', start: 0, end: 2, token: 0 }] };
  assert.deepEqual(answer('a', outputs, names, undecided).shown, [], 'of equally probable classes the first counts');
});

test('evaluation and prediction both use Viterbi decoding if the model has it', () => {
  const outputs = [...[0, 0.6, 0, 0.4, 0], ...[0, 0, 0.1, 0, 0.9]];
  const label = { kind: 'mask', width: 2, height: 1, classes: Uint8Array.from(numbersOf('B-PER I-PER')) } as const;
  const words = [
    { text: 'Jack', start: 0, end: 4, token: 0 },
    { text: 'London', start: 5, end: 11, token: 1 },
  ];
  const resultsOf = (decoding?: 'viterbi') => {
    const size = { width: 2, height: 1 };
    const spec = { outputs: 5, scale, grid: { ...size, ...(decoding && { decoding }) } };
    const { shown } = tokenClassification.predictions.format('a', Float32Array.from(outputs), names, {
      ...spec,
      size,
      placement: { ...size, map: identityAffine },
      words,
    });
    return [evaluated(tokenClassification, spec, [{ label, outputs }]).metrics.entityF1, shown.map(([text]) => text)];
  };
  assert.deepEqual(resultsOf('viterbi'), [1, ['PER: Jack London']]);
  assert.deepEqual(resultsOf(), [0, ['LOC: Jack', 'PER: London']]);
});

test('the NER output layer matches the token classifier of the transformers library', () => {
  const layer = { kind: 'dense', units: 5, activation: 'softmax', useBias: true, deviation: 0.02 };
  const output = tokenClassification.output({ names, values: [] }, { kind: 'crossEntropy' });
  assert.deepEqual(output, [{ ...layer, decoding: 'viterbi' }]);
  assert.deepEqual(typesIn(names), ['LOC', 'PER']);
});
