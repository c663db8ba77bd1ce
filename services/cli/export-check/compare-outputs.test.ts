import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { TopLogprobs } from '@thaw/trainer/text-generation/top-logprobs.ts';
import { goldenFile } from '../../../test/support/golden.ts';
import { compareOutput, comparePrompt } from './compare-outputs.ts';
import type { RuntimeOutput } from './export-runtime.ts';

const golden = goldenFile(import.meta.url);

/** Compares a difference's fields with `expected`, and its message with the golden file. */
function assertDifference(
  title: string,
  difference: { readonly message: string } | null,
  expected: object | null,
): void {
  assert.deepEqual(difference, expected && { ...expected, message: difference?.message });
  if (difference) golden(title, difference.message);
}

/** The tokens 0 and 9 are special, and 0 ends an answer. */
const reading = { decode: (tokens: readonly number[]) => tokens.map((id) => ' abcdefgh'[id]?.trim() ?? '').join(''), ends: [0] }; // biome-ignore format: one line
const question = { text: '<s>ab', tokens: [9, 1, 2] };
const said = (own: Partial<RuntimeOutput>): RuntimeOutput => ({
  ...{ text: question.text, question: question.tokens, answer: [], likeliest: [], isEnded: false },
  ...own,
});
/** Two tokens, of which the second is less likely by `behind`. */
const two = (first: number, second: number, behind = 2): TopLogprobs => [[first, -0.5], [second, -0.5 - behind]]; // biome-ignore format: a table

for (const [name, other, fault, place] of [
  ['the same tokens, where the tokenizer adds the first', { text: 'ab' }, undefined, undefined],
  ['other words', { text: '<s>ac', question: [9, 1, 3] }, 'template', 3],
  ['a missing beginning', { text: 'ab', question: [1, 2] }, 'template', 1],
  ['the same text in other tokens', { question: [9, 4] }, 'tokenizer', 2],
  ['other tokens behind a beginning that the tokenizer adds', { text: 'ab', question: [9, 4] }, 'tokenizer', 2],
  ['a double beginning', { question: [9, 9, 1, 2] }, 'tokenizer', 2],
  ['a token more at the end', { question: [9, 1, 2, 0] }, 'tokenizer', 4],
] as const) {
  it(`a question with ${name}: ${fault ?? 'no fault'}`, () => {
    const found = comparePrompt(question, said(other), reading);
    assert.deepEqual([found?.fault, found?.place], [fault, place]);
  });
}

const tie = two(1, 2, 0.0001);
for (const [name, own, other, expected] of [
  ['the same tokens', [two(1, 2), two(0, 1)], { answer: [1, 0], likeliest: [two(1, 2), two(0, 1)], isEnded: true }, [0]],
  ['the other token of a tie', [tie], { answer: [2], likeliest: [two(2, 1, 0.0001)] }, [1]],
  ['a fault behind a tie', [tie, two(3, 4)], { answer: [2, 4], likeliest: [two(2, 1, 0), two(4, 3)] }, [1, 'weights', 2]],
  ['a sure token where Thaw has a tie', [tie], { answer: [2], likeliest: [two(2, 1)] }, [0, 'weights', 1]],
  ['the same token with other probabilities', [two(1, 2)], { answer: [1], likeliest: [two(1, 2, 2.1)] }, [0, 'weights', 1]],
  ['a likely token that Thaw does not list', [two(1, 2)], { answer: [1], likeliest: [two(1, 3, 1)] }, [0, 'weights', 1]],
  ['another one of two that are last', [two(1, 2)], { answer: [1], likeliest: [two(1, 3)] }, [0]],
  ['two tokens that are off in opposite directions', [two(1, 2, 0.03)], { answer: [2], likeliest: [[[2, -0.514], [1, -0.516]]] }, [1]],
  ['a token that is too far behind for a tie', [two(1, 2, 0.05)], { answer: [2], likeliest: [[]] }, [0, 'weights', 1]],
  ['probabilities that differ by more than rounding', [two(1, 2)], { answer: [1], likeliest: [two(1, 2, 2.03)] }, [0, 'weights', 1]],
  ['an end that it does not tell of', [two(0, 1)], { answer: [0], likeliest: [two(0, 1)], isEnded: null }, [0]],
  ['no token at all', [], { isEnded: true }, [0]],
  ['another token, and no probabilities', [two(1, 2)], { answer: [2], likeliest: [[]] }, [0, 'weights', 1]],
  ['words behind its end', [two(0, 1), two(1, 2)], { answer: [0, 1], likeliest: [two(0, 1), two(1, 2)] }, [0, 'ends', 2]],
  ['an end at a word', [two(1, 2)], { answer: [1], likeliest: [two(1, 2)], isEnded: true }, [0, 'ends', 1]],
  ['an end at another special token', [two(9, 2)], { answer: [9], likeliest: [two(9, 2)], isEnded: true }, [0]],
] as const) {
  it(`an answer with ${name}: ${expected[1] ?? 'no fault'}`, () => {
    const { ties, difference } = compareOutput(own, said(other), reading);
    assert.deepEqual([ties, ...(difference ? [difference.fault, difference.place] : [])], expected);
  });
} // biome-ignore format: a table

it('names the first differing token', () => {
  const { difference } = compareOutput([two(1, 2)], said({ answer: [2], likeliest: [two(2, 1)] }), reading);
  assert.match(difference?.message ?? '', /^token 1 .*: found "b" \(2\); expected "a" \(1\)$/);
});

it('names the first differing prompt token and quotes twenty characters on each side', () => {
  const around = (sign: string, before: number, after: number): string =>
    `${'a'.repeat(before)}${sign}${'b'.repeat(after)}`;
  const own = { ...question, text: around('X', 25, 25) };
  assertDifference('template', comparePrompt(own, said({ text: around('Y', 25, 25), question: [9, 1] }), reading), {
    fault: 'template',
    place: 3,
    found: null,
    expected: 2,
  });
  assertDifference('tokenizer', comparePrompt(question, said({ question: [9, 9, 1, 2] }), reading), {
    fault: 'tokenizer',
    place: 2,
    found: 9,
    expected: 1,
  });
});

it('reports how far the probabilities of the expected token are apart', () => {
  const other = said({ answer: [1, 1], likeliest: [two(1, 2, 2.25), two(1, 2, 2.5)] });
  const { difference, ...counts } = compareOutput([two(1, 2), two(1, 2)], other, reading);
  assert.deepEqual(counts, { ties: 0, largestDifference: 0.5 });
  assertDifference('weights', difference, { fault: 'weights', place: 1, found: 1, expected: 1 });
});

for (const [what, answer, isEnded, expected] of [
  ['ends there', [1, 3], true, null],
  ['writes on, and ends later', [1, 3, 2], true, { place: 3, found: 2, expected: null }],
  ['would write on', [1, 3], false, { place: 3, found: null, expected: null }],
  ['ends before', [1, 2], true, { place: 2, found: null, expected: 2 }],
] as const) {
  it(`where a letter ends an answer, a program that ${what} has ${expected ? 'a' : 'no'} fault`, () => {
    const likeliest = answer.map((token) => two(token, 8));
    const { difference } = compareOutput(likeliest, said({ answer, likeliest, isEnded }), { ...reading, ends: [3] });
    assertDifference(what, difference, expected && { fault: 'ends', ...expected });
  });
}
