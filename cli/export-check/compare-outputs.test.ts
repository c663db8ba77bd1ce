import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { TopLogprobs } from '@thaw/engine/text-generation/top-logprobs.ts';
import { goldenFile } from '../../test/support/golden.ts';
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
  text: question.text,
  question: question.tokens,
  answer: [],
  likeliest: [],
  isEnded: false,
  ...own,
});
/** Two tokens, of which the second is less likely by `behind`. */
const two = (first: number, second: number, behind = 2): TopLogprobs => [[first, -0.5], [second, -0.5 - behind]]; // biome-ignore format: a table

for (const [name, other, fault, place] of [
  ['the same tokens and a BOS added by the tokenizer', { text: 'ab' }, undefined, undefined],
  ['different text', { text: '<s>ac', question: [9, 1, 3] }, 'template', 3],
  ['a missing BOS token', { text: 'ab', question: [1, 2] }, 'template', 1],
  ['the same text but different tokens', { question: [9, 4] }, 'tokenizer', 2],
  ['different tokens after a BOS added by the tokenizer', { text: 'ab', question: [9, 4] }, 'tokenizer', 2],
  ['a duplicated BOS token', { question: [9, 9, 1, 2] }, 'tokenizer', 2],
  ['an extra trailing token', { question: [9, 1, 2, 0] }, 'tokenizer', 4],
] as const) {
  it(`the export check's diagnosis is "${fault ?? 'no fault'}" for a prompt with ${name}`, () => {
    const found = comparePrompt(question, said(other), reading);
    assert.deepEqual([found?.fault, found?.place], [fault, place]);
  });
}

const tie = two(1, 2, 0.0001);
for (const [name, own, other, expected] of [
  ['the same tokens', [two(1, 2), two(0, 1)], { answer: [1, 0], likeliest: [two(1, 2), two(0, 1)], isEnded: true }, [0]],
  ['the other token of a tie', [tie], { answer: [2], likeliest: [two(2, 1, 0.0001)] }, [1]],
  ['a wrong token after a tie', [tie, two(3, 4)], { answer: [2, 4], likeliest: [two(2, 1, 0), two(4, 3)] }, [1, 'weights', 2]],
  ['a confident token where Thaw has a tie', [tie], { answer: [2], likeliest: [two(2, 1)] }, [0, 'weights', 1]],
  ['the same token but different probabilities', [two(1, 2)], { answer: [1], likeliest: [two(1, 2, 2.1)] }, [0, 'weights', 1]],
  ["a likely token outside Thaw's top-k", [two(1, 2)], { answer: [1], likeliest: [two(1, 3, 1)] }, [0, 'weights', 1]],
  ['a different, equally likely token in the last top-k rank', [two(1, 2)], { answer: [1], likeliest: [two(1, 3)] }, [0]],
  ['two nearly tied tokens swapped by rounding', [two(1, 2, 0.03)], { answer: [2], likeliest: [[[2, -0.514], [1, -0.516]]] }, [1]],
  ['a runner-up token outside the tie tolerance', [two(1, 2, 0.05)], { answer: [2], likeliest: [[]] }, [0, 'weights', 1]],
  ['probabilities that differ by more than rounding', [two(1, 2)], { answer: [1], likeliest: [two(1, 2, 2.03)] }, [0, 'weights', 1]],
  ['an EOS token but no stop flag', [two(0, 1)], { answer: [0], likeliest: [two(0, 1)], isEnded: null }, [0]],
  ['no token at all', [], { isEnded: true }, [0]],
  ['a different token and no probabilities', [two(1, 2)], { answer: [2], likeliest: [[]] }, [0, 'weights', 1]],
  ['tokens after EOS', [two(0, 1), two(1, 2)], { answer: [0, 1], likeliest: [two(0, 1), two(1, 2)] }, [0, 'ends', 2]],
  ['a stop at an ordinary token', [two(1, 2)], { answer: [1], likeliest: [two(1, 2)], isEnded: true }, [0, 'ends', 1]],
  ['a stop at another special token', [two(9, 2)], { answer: [9], likeliest: [two(9, 2)], isEnded: true }, [0]],
] as const) {
  it(`the export check's diagnosis is "${expected[1] ?? 'no fault'}" for an output with ${name}`, () => {
    const { ties, difference } = compareOutput(own, said(other), reading);
    assert.deepEqual([ties, ...(difference ? [difference.fault, difference.place] : [])], expected);
  });
} // biome-ignore format: a table

it("the export check names the first generated token that differs from Thaw's output", () => {
  const { difference } = compareOutput([two(1, 2)], said({ answer: [2], likeliest: [two(2, 1)] }), reading);
  assert.match(difference?.message ?? '', /^token 1 .*: found "b" \(2\); expected "a" \(1\)$/);
});

it("the export check reports the position of the first prompt token that differs from Thaw's", () => {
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

it('the export check reports the largest log-probability difference for mismatched weights', () => {
  const other = said({ answer: [1, 1], likeliest: [two(1, 2, 2.25), two(1, 2, 2.5)] });
  const { difference, ...counts } = compareOutput([two(1, 2), two(1, 2)], other, reading);
  assert.deepEqual(counts, { ties: 0, largestDifference: 0.5 });
  assertDifference('weights', difference, { fault: 'weights', place: 1, found: 1, expected: 1 });
});

for (const [what, answer, isEnded, expected] of [
  ['stops at that token', [1, 3], true, null],
  ['continues and stops later', [1, 3, 2], true, { place: 3, found: 2, expected: null }],
  ['does not stop at that token', [1, 3], false, { place: 3, found: null, expected: null }],
  ['stops earlier', [1, 2], true, { place: 2, found: null, expected: 2 }],
] as const) {
  it(`the export check finds ${expected ? 'a' : 'no'} fault if EOS is an ordinary token and generation ${what}`, () => {
    const likeliest = answer.map((token) => two(token, 8));
    const { difference } = compareOutput(likeliest, said({ answer, likeliest, isEnded }), { ...reading, ends: [3] });
    assertDifference(what, difference, expected && { fault: 'ends', ...expected });
  });
}
