import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Turn } from '@thaw/tasks/modalities/texts/conversation.ts';
import { parseConversation } from '../../testing/parse-conversation.ts';
import { conversationGroups, longParagraphs } from './conversation-groups.ts';

const textOf = (i: number): string =>
  `Report ${i}: ${'the river rose by a hand in the night, '.repeat(4)}and fell again.`;
const prompt = 'You answer questions about reports. '.repeat(5);
const short = 'Translate this into French.';

/** The groups of 40 conversations, four in a row about one text. */
function groupsOf(fieldsOf: (text: string, i: number) => object): (number | undefined)[] {
  const all = Array.from(
    { length: 40 },
    (_, i) => parseConversation({ ...fieldsOf(textOf(i >> 2), i) }) as readonly Turn[],
  );
  return conversationGroups(all.map((turns) => ({ paragraphs: longParagraphs(turns) })));
}

const said = (i: number): object => ({ role: 'assistant', content: `It rose. ${i}` });
const messages = (i: number, ...before: readonly string[]): object => ({
  messages: [
    ...before.map((content, index) => ({ role: index === before.length - 1 ? 'user' : 'system', content })),
    said(i),
  ],
});
const whole = Array.from({ length: 40 }, (_, i) => i - (i % 4));

it('conversations whose prompts contain the same document are grouped for splitting', () => {
  for (const [where, fieldsOf] of Object.entries({
    'before the question': (text, i) => messages(i, `${text}\n\nWhat of ${i}?`),
    afterit: (text, i) => messages(i, `What of ${i}?\n${text}`),
    'for the system': (text, i) => messages(i, text, `What of ${i}?`),
    'as an input': (text, i) => ({ instruction: short, input: text, output: `It rose. ${i}` }),
    'aftera greeting': (text, i) => ({
      messages: [
        { role: 'assistant', content: 'Hello!' },
        { role: 'user', content: `${text}\n\nWhat of ${i}?` },
        said(i),
      ],
    }),
    'with the same words of the system before all': (text, i) => messages(i, `${prompt}\n${text}`, `What of ${i}?`),
    'with other line ends and spaces': (text, i) =>
      messages(
        i,
        i % 2 ? `${text.replaceAll(', ', ',\n')}\n\nWhat?` : `${text.replaceAll(', ', ',\r\n')} \r\n\r\nAnd ${i}?`,
      ),
  } satisfies Record<string, (text: string, i: number) => object>))
    assert.deepEqual(groupsOf(fieldsOf), whole, where);
});

it('conversations that share only a short instruction, boilerplate or an answer are split independently', () => {
  const alone = Array.from({ length: 40 }, () => undefined);
  assert.deepEqual(
    groupsOf((_, i) => ({ instruction: short, input: `Word ${i}`, output: 'a' })),
    alone,
  );
  assert.deepEqual(
    groupsOf((_, i) => messages(i, prompt, `What of ${i}?`)),
    alone,
  );
  assert.deepEqual(
    groupsOf((text, i) => ({ prompt: `What of ${i}?`, completion: text })),
    alone,
  );
});

it('a paragraph found in over a fifth of all conversations does not force them into one split', () => {
  const groups = groupsOf((text, i) => messages(i, `${prompt}${i >> 3}\n${text}`, `What of ${i}?`));
  assert.deepEqual(
    groups,
    Array.from({ length: 40 }, (_, i) => i - (i % 8)),
    'a fifth may be one group',
  );
  const torn = groupsOf((text, i) => messages(i, `${prompt}${i & 1}\n${text}`, `What of ${i}?`));
  assert.deepEqual(torn, whole);
});

it('explicitly grouped conversations form one group, even if they make up most of the dataset', () => {
  const named = Array.from({ length: 9 }, (_, i) => ({ group: i < 6 ? 'a' : undefined, paragraphs: i > 6 ? [1] : [] }));
  assert.deepEqual(conversationGroups(named), [0, 0, 0, 0, 0, 0, undefined, 7, 7]);
});

it('a shared paragraph under 100 characters does not force conversations into one split', () => {
  const keysOf = (content: string) =>
    longParagraphs(parseConversation({ prompt: content, completion: 'a' }) as readonly Turn[]);
  const line = 'x'.repeat(100);
  assert.deepEqual([keysOf(line.slice(1)).length, keysOf(line).length], [0, 1]);
  assert.deepEqual(keysOf(`${line}\r\rWhat?`), keysOf(line));
});

it('a conversation that shares text with two clusters of conversations does not merge the clusters', () => {
  const chain = [[1], [1], [1, 2], [2]];
  const groups = conversationGroups(Array.from({ length: 15 }, (_, i) => ({ paragraphs: chain[i] ?? [] })));
  assert.deepEqual(groups.slice(0, 5), [undefined, undefined, 2, 2, undefined]);
});
