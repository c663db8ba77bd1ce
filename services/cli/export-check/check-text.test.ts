import assert from 'node:assert/strict';
import { it } from 'node:test';
import { checkText, faultOf } from './check-text.ts';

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

it('says how much was compared, and how many ties went the other way', () => {
  assert.equal(checkText(same, ''), 'gguf in llama.cpp answers 1 question as Thaw does, 9 tokens');
  assert.match(checkText({ ...same, ties: 1 }, ''), /, 9 tokens, but for 1 tie between two tokens$/);
});

it('makes an error of the checks that differ or have failed, a line each', () => {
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
  assert.deepEqual(faultOf([same, differs, { ...about, outcome: 'failed', reason: 'too old' }])?.message.split('\n'), [
    'gguf in llama.cpp differs from Thaw in 1 of 5 questions, and the chat template is at fault: question 2, other words',
    'gguf in llama.cpp does not answer: too old',
  ]);
});

it('blames the end of an answer or the weights, as the first difference says', () => {
  const where = { question: 1, place: 1, found: 1, expected: 2, message: '' };
  const differences = (['ends', 'weights'] as const).map((fault) => ({ ...where, fault }));
  const check = { ...same, outcome: 'differs', differences } as const;
  assert.match(checkText(check, ''), /, and the tokens that end an answer are at fault: /);
  assert.match(checkText({ ...check, differences: differences.toReversed() }, ''), /, and the weights or the/);
});
