import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { goldenFile } from '../../../../test/support/golden.ts';
import { chatPromptTokens, isTooLong } from './chat-prompt.ts';
import { type ChatTemplate, openTemplate } from './chat-template.ts';
import { type Turn, withSystemPrompt } from './conversation.ts';
import { encodeConversation } from './encode-conversation.ts';
import { conversationPacker, type PackingCounts, packingWarnings } from './pack-conversations.ts';

const golden = goldenFile(import.meta.url);

const [user, assistant] = ['user', 'assistant'] as const;
const asked = { role: user, content: 'Who?' };
const said = { role: assistant, content: 'Ada.' };

it('the default system prompt is prepended to a conversation that has none', () => {
  const own = { role: 'system', content: 'Be short.' };
  assert.deepEqual(withSystemPrompt([asked], { system: 'Be short.' }), [own, asked]);
  assert.deepEqual(withSystemPrompt([own, asked], { system: 'Be kind.' }), [own, asked]);
  assert.deepEqual(withSystemPrompt([asked], {}), [asked]);
});

/** A token for each letter; `~` ends an answer. */
const encodePart = (text: string): number[] => Array.from(text, (letter) => letter.codePointAt(0) as number);
const end = encodePart('~')[0];
const template = openTemplate({
  chat_template:
    '{% for one in messages %}{{ one.role[0] }}:{{ one.content }}{{ eos_token }}\n{% endfor %}{% if add_generation_prompt %}a:{% endif %}',
  eos_token: { content: '~' },
});
const speaker = { template, encodePart, end };
const learnedOf = (turns: readonly Turn[], by = speaker): string[] =>
  encodeConversation(turns, by).map(({ ids, learned }) => {
    assert.equal(ids.length, learned.length);
    return String.fromCodePoint(...ids.filter((_, i) => learned[i]));
  });

it('the loss mask covers assistant turns and their end tokens', () => {
  const again = [asked, said, asked, { ...said, content: 'Bob.' }];
  assert.deepEqual(learnedOf(again), ['Ada.~\nBob.~\n']);
  assert.deepEqual(learnedOf([asked, { ...said, isLearned: false }, ...again.slice(2)]), ['Bob.~\n']);
  const [{ ids } = { ids: [] }] = encodeConversation(again, speaker);
  assert.equal(String.fromCodePoint(...ids), template(again, false), 'the tokens are those of the whole conversation');
});

it("the chat loss includes a conversation's final EOS token, but not the header of an unwritten reply", () => {
  const endingWith = (last: string) => ({
    ...speaker,
    otherEnds: encodePart('$'),
    template: openTemplate({
      chat_template: `{% for one in messages %}{{ one.role[0] }}:{{ one.content }}~\n{% endfor %}{{ 'a:' if add_generation_prompt else '${last}' }}`,
    }),
  });
  const again = [asked, said, asked, { ...said, content: 'Bob.' }];
  assert.deepEqual(learnedOf(again, endingWith('$')), ['Ada.~\n', 'Bob.~\n$']);
  assert.deepEqual(learnedOf(again, endingWith('a:')), ['Ada.~\n', 'Bob.~\n']);
});

it('every assistant reply is trained on in full, even if the chat template shortens earlier replies', () => {
  const shortening = openTemplate({
    chat_template:
      "{% for one in messages %}{{ one.role[0] }}:{% if loop.last or one.role == 'user' %}{{ one.content }}{% else %}-{% endif %}~\n{% endfor %}{% if add_generation_prompt %}a:{% endif %}",
  });
  assert.deepEqual(
    learnedOf([asked, said, asked, { ...said, content: 'Bob.' }], { ...speaker, template: shortening }),
    ['Ada.~\n', 'Bob.~\n'],
  );
});

it('reasoning inside <think> tags is trained on even if the chat template would strip it', () => {
  const dropping = openTemplate({
    chat_template:
      "{% for one in messages %}{{ one.role[0] }}:{{ one.content.split('</think>')[-1] }}~{% endfor %}{% if add_generation_prompt %}a:<think>{% endif %}",
  });
  const [thinker, thought] = [
    { ...speaker, template: dropping },
    { ...said, content: '<think>Hm</think>Ada.' },
  ];
  assert.deepEqual(learnedOf([asked, thought, asked, thought], thinker), ['Hm</think>Ada.~', 'Hm</think>Ada.~']);
  assert.throws(() => learnedOf([asked, said], thinker), /start with <think>/);
});

it('a conversation with an empty assistant reply is rejected', () => {
  assert.throws(() => encodeConversation([asked, { ...said, content: ' ' }], speaker), /^Error: has an empty answer$/);
});

it('sequence packing fills over 85% of the token positions without splitting any conversation', () => {
  const tokens = 64;
  const counted: PackingCounts = { cutOff: 0, unanswered: 0 };
  const cut = conversationPacker({ ...speaker, tokens, areShared: true, counted });
  const spoken = Array.from({ length: 100 }, (_, i) => [asked, { ...said, content: 'x'.repeat(1 + ((i * 7) % 30)) }]);
  const rows = spoken.flatMap((turns, i) => cut(`c${i}`, Buffer.from(JSON.stringify(turns))));
  rows.push(...(cut.rest?.() ?? []));
  const texts = rows.flatMap(({ bytes, regions }) => {
    const ids = [...new Int32Array(Uint8Array.from(bytes).buffer)];
    const shown = unpackAnnotations(regions as Uint8Array);
    assert.ok(ids.length === tokens && shown.kind === 'mask' && shown.mask.classes.length === tokens);
    const text = ids.map((id) => (id < 0 ? '|' : String.fromCodePoint(id))).join('');
    const learned = ids
      .filter((_, i) => shown.mask.classes[i] === 1)
      .map((id) => String.fromCodePoint(id))
      .join('');
    assert.equal(learned, Array.from(text.matchAll(/a:(x+~\n)/g), ([, answer]) => answer).join(''));
    return text.split('|').filter(Boolean);
  });
  assert.deepEqual(texts.toSorted(), spoken.map((turns) => template(turns, false)).toSorted());
  const filled = texts.join('').length / (tokens * rows.length);
  assert.ok(filled > 0.85, `${filled} of ${rows.length} rows`);
  assert.deepEqual(packingWarnings(counted, tokens), []);
});

it('an assistant reply gets no extra leading space from a tokenizer that adds a prefix space', () => {
  const spacing = { ...speaker, encodePart: (text: string) => encodePart(` ${text}`) };
  const turns = [asked, said, asked, said];
  assert.deepEqual(learnedOf(turns, spacing), ['Ada.~\nAda.~\n']);
  assert.deepEqual(encodeConversation(turns, spacing)[0]?.ids, spacing.encodePart(template(turns, false)));
  assert.deepEqual(learnedOf([{ ...asked, content: 'abcdefg'.repeat(9) }, said], spacing), ['Ada.~\n']);
});

it("a prompt's last character and the answer's first character are never merged into one token", () => {
  const merging = { ...speaker, encodePart: (text: string) => encodePart(text.replaceAll(':A', '#')) };
  assert.deepEqual(learnedOf([asked, said], merging), ['Ada.~\n']);
});

it('the oldest turns of an overlong chat prompt are dropped only if truncation is allowed', () => {
  const turns = [{ role: 'system', content: 'Hm' }, ...Array.from({ length: 4 }, () => [asked, said]).flat(), asked];
  const fitted = (contextLength: number, mayForget: boolean) => {
    const { ids, forgotten } = chatPromptTokens(turns, { ...speaker, contextLength, tokens: 10, mayForget });
    return [ids.length, forgotten];
  };
  assert.deepEqual(fitted(90, true), [template(turns, true).length, 0]);
  assert.deepEqual(fitted(70, true), [template([turns[0] as Turn, asked, said, asked], true).length, 6]);
  assert.throws(() => fitted(70, false), isTooLong);
  assert.throws(() => fitted(10, true), isTooLong);
});

it('the oldest turns of a chat prompt are dropped to leave room for the reply', () => {
  // The five turns and the generation prompt are 42 tokens.
  const turns = [asked, said, asked, said, asked];
  for (const [contextLength, tokens, forgotten] of [
    [52, 10, 0],
    [51, 10, 4],
    [56, 99, 0],
    [52, 99, 2],
  ] as const) {
    const ids = encodePart(template(turns.slice(forgotten), true));
    assert.deepEqual(chatPromptTokens(turns, { ...speaker, contextLength, tokens, mayForget: true }), {
      ids,
      forgotten,
    });
  }
  assert.equal(chatPromptTokens(turns, { ...speaker, contextLength: 43, tokens: 10 }).ids.length, 42);
  assert.throws(() => chatPromptTokens(turns, { ...speaker, contextLength: 42, tokens: 10 }), isTooLong);
  assert.equal(isTooLong(new ThawError('DataInvalid', 'found an empty question')), false);
  assert.throws(
    () => chatPromptTokens(turns, { ...speaker, contextLength: 40, tokens: 10 }),
    /prompt is too long.*42 tokens; .* 40$/,
  );
});

it('the loss covers the whole assistant reply, even if the reply contains the end-of-turn token', () => {
  const long = 'abcdefghij'.repeat(6);
  assert.deepEqual(learnedOf([asked, { ...said, content: long }]), [`${long}~\n`]);
  assert.deepEqual(learnedOf([{ ...asked, content: long }, { ...said, content: 'A~B' }]), ['A~B~\n']); // biome-ignore format: one line
});

it('a chat template that reformats a <think> block or drops an empty one is accepted', () => {
  const writing = (change: (content: string) => string): typeof speaker => ({
    ...speaker,
    template: (turns, isAsking) =>
      template(
        turns.map((one) => ({ ...one, content: change(one.content) })),
        isAsking,
      ),
  });
  const keeping = writing((content) => content.replace('</think>', '|'));
  const dropping = writing((content) => content.replace(/.*<\/think>/s, ''));
  assert.deepEqual(learnedOf([asked, { ...said, content: '<think>Hm</think>Ada.' }], keeping), ['<think>Hm|Ada.~\n']);
  assert.deepEqual(learnedOf([asked, { ...said, content: '<think>\n</think>Ada.' }], dropping), ['Ada.~\n']);
});

it('a chat template error does not blame <think> just because a user message contains that tag', () => {
  const turns = [{ ...asked, content: 'What is <think>?' }, said];
  for (const [behind, before, message] of [
    ['<think>\n', '', /start with <think>/],
    ['', '!', /generation prompt/],
  ] as const) {
    const odd: ChatTemplate = (some, isAsking) =>
      isAsking ? template(some, true) + behind : before + template(some, false);
    assert.throws(() => learnedOf(turns, { ...speaker, template: odd }), message);
  }
});

it('conversations are packed into sequences by best fit', () => {
  const namesOf = (areShared: boolean) => {
    const counted = { cutOff: 0, unanswered: 0 };
    const cut = conversationPacker({ ...speaker, tokens: 40, areShared, counted });
    // Twelve tokens surround the letters of an answer.
    const rows = Object.entries({ a: 20, b: 25, c: 14, d: 20 }).flatMap(([id, length]) =>
      cut(id, Buffer.from(JSON.stringify([asked, { ...said, content: 'x'.repeat(length - 12) }]))),
    );
    return [...[...rows, ...(cut.rest?.() ?? [])].map(({ id }) => id), ...packingWarnings(counted, 40)];
  };
  assert.match(namesOf(true).join('\n'), /^a\nb and 1 more\nd$/);
  assert.deepEqual(namesOf(false), ['a', 'b', 'c', 'd']);
});

it('truncated and skipped conversations are reported with a suggested fix', () => {
  golden('truncated and skipped conversations', packingWarnings({ cutOff: 2, unanswered: 3 }, 40));
});

it('sequence packing buffers at most 32 partly filled sequences, and emits the fullest on overflow', () => {
  const counted = { cutOff: 0, unanswered: 0 };
  const cut = conversationPacker({ ...speaker, tokens: 20, areShared: true, counted });
  const closed = Array.from({ length: 33 }, (_, i) =>
    cut(`c${i}`, Buffer.from(JSON.stringify([asked, { ...said, content: i === 5 ? 'xx' : 'x' }]))),
  );
  assert.deepEqual(
    closed.flatMap((rows, i) => rows.map(({ id }) => [i, id])),
    [[32, 'c5']],
  );
});
