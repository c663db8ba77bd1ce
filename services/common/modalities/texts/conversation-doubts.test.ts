import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ChatTemplate } from './chat-template.ts';
import { conversationDoubts } from './conversation-doubts.ts';

/** Each turn becomes four tokens, of which the last two are learned of an answer. */
const plain: ChatTemplate = (turns, isAsking) =>
  turns.map(({ role, content }) => `${role[0]}:${content};`).join('') + (isAsking ? 'a:' : '');

function doubtsOf(roles: string, tokens = 100, template = plain): string[] {
  const turns = roles.split(' ').map((role) => ({ role, content: 'x' }));
  return conversationDoubts(turns, { template, encodePart: (text) => [...Buffer.from(text)], end: undefined, tokens });
}

test('the system speaks first, questions and answers take turns, and an answer comes last', () => {
  for (const [roles, ...doubts] of [
    ['system developer assistant user assistant'],
    ['user assistant tool tool assistant'],
    ['user developer assistant', 'has roles out of order: the developer speaks in turn 2, after others'],
    ['user assistant system', 'has roles out of order: the system speaks in turn 3, after others'],
    ['user user assistant', "has roles out of order: turns 1 and 2 are both the user's"],
    ['user assistant assistant', "has roles out of order: turns 2 and 3 are both the assistant's"],
    ['user assistant user', 'has no answer to its last question, turn 3'],
  ] as const) {
    assert.deepEqual(doubtsOf(roles), doubts, roles);
  }
});

test('answers that do not fit into a row are told with the length that they need', () => {
  const remedy = 'it needs model.input.tokens: 16';
  for (const [tokens, ...doubts] of [
    [16],
    [15, `is cut off after 15 tokens, and 1 of 4 in its answers are not learned; ${remedy}`],
    [7, `is cut off after 7 tokens, and 3 of 4 in its answers are not learned; ${remedy}`],
    [6, `is left out, because its answer begins behind the first 6 tokens; ${remedy}`],
  ] as const) {
    assert.deepEqual(doubtsOf('user assistant user assistant', tokens), doubts);
  }
});

test('where each answer is a text of its own, the longest one says what is needed', () => {
  const marking: ChatTemplate = (turns, isAsking) => (turns.length > 2 ? '!' : '') + plain(turns, isAsking);
  assert.deepEqual(doubtsOf('user assistant user assistant', 10, marking), [
    'is cut off after 10 tokens, and 2 of 4 in its answers are not learned; it needs model.input.tokens: 17',
  ]);
});
