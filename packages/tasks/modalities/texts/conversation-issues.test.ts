import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ChatTemplate } from './chat-template.ts';
import { conversationIssues } from './conversation-issues.ts';

/** Each turn is four tokens. The last two tokens of an answer are targets. */
const plain: ChatTemplate = (turns, isAsking) =>
  turns.map(({ role, content }) => `${role[0]}:${content};`).join('') + (isAsking ? 'a:' : '');

function doubtsOf(roles: string, tokens = 100, template = plain): string[] {
  const turns = roles.split(' ').map((role) => ({ role, content: 'x' }));
  return conversationIssues(turns, { template, encodePart: (text) => [...Buffer.from(text)], end: undefined, tokens });
}

test('a conversation with roles out of order or without a final answer is flagged', () => {
  for (const [roles, expected = /^$/] of [
    ['system developer assistant user assistant'],
    ['user assistant tool tool assistant'],
    ['user developer assistant', /^.*order: turn 2 .*developer.*$/],
    ['user assistant system', /^.*order: turn 3 .*system.*$/],
    ['user user assistant', /^.*order: turns 1 and 2 .*user.*$/],
    ['user assistant assistant', /^.*order: turns 2 and 3 .*assistant.*$/],
    ['user assistant user', /^.*no answer.* turn 3$/],
  ] as const) {
    assert.match(doubtsOf(roles).join('\n'), expected, roles);
  }
});

test('the warning about a truncated conversation states the sequence length that would fit it', () => {
  for (const [tokens, expected = /^$/] of [
    [16],
    [15, /^is truncated at 15 .* 1 of 4 .*input\.tokens: 16$/],
    [7, /^is truncated at 7 .* 3 of 4 .*input\.tokens: 16$/],
    [6, /^is skipped.* 6 tokens.*input\.tokens: 16$/],
  ] as const) {
    assert.match(doubtsOf('user assistant user assistant', tokens).join('\n'), expected);
  }
});

test('the truncation warning for a multi-turn conversation suggests a length that fits every answer', () => {
  const marking: ChatTemplate = (turns, isAsking) => (turns.length > 2 ? '!' : '') + plain(turns, isAsking);
  assert.match(
    doubtsOf('user assistant user assistant', 10, marking).join('\n'),
    /^is truncated at 10 .* 2 of 4 .*input\.tokens: 17$/,
  );
});
