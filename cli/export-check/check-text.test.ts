import assert from 'node:assert/strict';
import { it } from 'node:test';
import { goldenFile } from '../../test/support/golden.ts';
import { checkText, faultOf } from './check-text.ts';

const golden = goldenFile(import.meta.url);

const about = { format: 'gguf', program: 'llama.cpp' } as const;
const same = {
  ...about,
  outcome: 'same',
  questions: 1,
  tokens: 9,
  ties: 0,
  largestDifference: 0,
  differences: [],
} as const;

it('the summary of a passing export check states how many prompts and tokens were compared', () => {
  golden('matching export', checkText(same, ''));
  assert.match(checkText({ ...same, ties: 1 }, ''), /, 9 tokens, .* 1 tie /);
});

it('all mismatched or failed export checks are reported in one error, with one line per check', () => {
  const difference = {
    question: 2,
    fault: 'template',
    place: 1,
    found: 1,
    expected: 2,
    message: 'other words',
  } as const;
  const unchecked = { ...about, outcome: 'unchecked', reason: 'found no program' } as const;
  assert.equal(faultOf([same, unchecked]), null);
  const differs = { ...same, outcome: 'differs', questions: 5, differences: [difference] } as const;
  golden('failed checks', faultOf([same, differs, { ...about, outcome: 'failed', reason: 'too old' }])?.message ?? '');
});

it('the export check summary names the cause of the first mismatch, such as stop tokens or weights', () => {
  const where = { question: 1, place: 1, found: 1, expected: 2, message: '' };
  const differences = (['ends', 'weights'] as const).map((fault) => ({ ...where, fault }));
  const check = { ...same, outcome: 'differs', differences } as const;
  assert.match(checkText(check, ''), /stop tokens: /);
  assert.match(checkText({ ...check, differences: differences.toReversed() }, ''), /the weights /);
});
