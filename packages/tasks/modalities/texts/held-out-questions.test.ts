import assert from 'node:assert/strict';
import { test } from 'node:test';
import { storedQuestionsSchema } from './held-out-questions.ts';

test('a saved prompt for example generation must have a non-empty array of valid token IDs', () => {
  const plain = { text: 'The', tokens: [0, 7] };
  const stored = { questions: [plain, { ...plain, turns: [{ role: 'user', content: 'Who?' }] }] };
  assert.deepEqual(storedQuestionsSchema.parse(stored), stored);
  for (const tokens of [[], [-1], [0.5]]) {
    assert.equal(storedQuestionsSchema.safeParse({ questions: [{ ...plain, tokens }] }).success, false, `[${tokens}]`);
  }
});
