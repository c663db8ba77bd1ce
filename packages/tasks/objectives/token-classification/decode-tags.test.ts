import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../../../test/support/fast-check.ts';
import { tagsOf } from './bio-tags.ts';
import { decodeTags } from './decode-tags.ts';

const names = tagsOf(['LOC', 'ORG']);
const rowsOf = (...words: Record<string, number>[]) =>
  words.map((word) => Float32Array.from(names, (name) => word[name] ?? 0));
const decoded = (rows: Float32Array[], decoding?: 'viterbi') => decodeTags(rows, decoding).map((tag) => names[tag]);
const nameOf = (tag = 0): string => names[tag] ?? '';
const isValid = (tags: number[]) =>
  tags.every((tag, i) => !nameOf(tag).startsWith('I-') || nameOf(tags[i - 1]).slice(2) === nameOf(tag).slice(2));

const mixedTypes = rowsOf({ 'B-LOC': 0.6, 'B-ORG': 0.4 }, { 'I-LOC': 0.1, 'I-ORG': 0.9 }, { O: 1 });

test('Viterbi decoding gives all words of an entity the same type', () => {
  assert.deepEqual(decoded(mixedTypes, 'viterbi'), ['B-ORG', 'I-ORG', 'O']);
});

test('NER models without Viterbi decoding predict the most probable tag of each word', () => {
  assert.deepEqual(decoded(mixedTypes), ['B-LOC', 'I-ORG', 'O']);
});

test('Viterbi decoding returns valid tags even if they have a probability of 0', () => {
  assert.deepEqual(decoded(rowsOf({ 'I-LOC': 1 }, { 'I-LOC': 1 }), 'viterbi'), ['B-LOC', 'I-LOC']);
});

test('Viterbi decoding finds the most probable valid BIO sequence, as a brute-force search does', () => {
  const row = fc.array(fc.integer({ min: 1, max: 1000 }), { minLength: names.length, maxLength: names.length });
  const sequences = (length: number): number[][] =>
    length === 0 ? [[]] : sequences(length - 1).flatMap((tags) => names.map((_, tag) => [...tags, tag]));
  fc.assert(
    fc.property(fc.array(row, { maxLength: 4 }), (weights) => {
      const weightOf = (tags: number[]) =>
        tags.reduce((product, tag, word) => product * (weights[word]?.[tag] ?? 0), 1);
      const rows = weights.map((one) => Float32Array.from(one));
      const tags = decodeTags(rows, 'viterbi');
      assert.ok(tags.length === weights.length && isValid(tags));
      assert.equal(weightOf(tags), Math.max(...sequences(weights.length).filter(isValid).map(weightOf)));
    }),
  );
});
