import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quotedTokens, stopTokensOf } from './text-settings.ts';

test("a chat model's list of stop tokens starts with the end-of-turn token", () => {
  const chats = [{ end: 0, otherEnds: [7, 5] }, { end: 3 }, { end: null, otherEnds: [7] }];
  assert.deepEqual(chats.map(stopTokensOf), [[0, 7, 5], [3], [7]]);
});

test('a generated example reply is limited to the sequence length or 256 tokens, whichever is smaller', () => {
  assert.deepEqual([{ tokens: 40 }, { tokens: 300 }].map(quotedTokens), [40, 256]);
});
