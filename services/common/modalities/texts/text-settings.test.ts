import assert from 'node:assert/strict';
import { test } from 'node:test';
import { answerEnds, quotedTokens } from './text-settings.ts';

test('an answer ends at the token that was learned, and then at the others', () => {
  const chats = [{ end: 0, otherEnds: [7, 5] }, { end: 3 }, { end: null, otherEnds: [7] }];
  assert.deepEqual(chats.map(answerEnds), [[0, 7, 5], [3], [7]]);
});

test('a report quotes as many tokens of an answer as a row has, and at most 256', () => {
  assert.deepEqual([{ tokens: 40 }, { tokens: 300 }].map(quotedTokens), [40, 256]);
});
