import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Graph } from '@thaw/graph/graph.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { writeTinyChat, writeTinyTexts } from '../../../../test/support/fixtures/tiny-texts.ts';
import type { Chunker, ChunkerOptions } from '../modality.ts';
import { openTextChunker } from './chunk-texts.ts';
import { promptTurns } from './conversation.ts';
import { wordTokenizer, writtenTokenizer } from './testing/written-tokenizer.ts';
import type { TextSettings } from './text-settings.ts';

const places = { kind: 'Positions', config: { input_dim: 100 } };

/** A chunker with a byte tokenizer; token 256 is EOS. */
async function aCutter(
  context: TestContext,
  texts: readonly string[],
  wishes: Partial<ChunkerOptions<TextSettings, { tokens?: number }>> = {},
): Promise<Chunker<TextSettings>> {
  const folder = await temporaryFolder(context);
  await writeTinyTexts(folder);
  return openTextChunker({
    settings: { tokens: 48 },
    input: {},
    graph: { layers: [places] } as unknown as Graph,
    tokenizer: {
      tokenizer: path.join(folder, 'gpt/tokenizer.json'),
      config: path.join(folder, 'gpt/tokenizer_config.json'),
    },
    labels: 'classes',
    classes: [],
    areParts: false,
    some: async function* () {
      for (const text of texts) yield Buffer.from(text);
    },
    ...wishes,
  });
}

const tokensIn = (bytes: Uint8Array): number[] => [...new Int32Array(Uint8Array.from(bytes).buffer)];

test('the default sequence length for text classification fits 95% of the texts', async (context) => {
  const lengths = [...new Array<number>(95).fill(20), ...new Array<number>(5).fill(90)];
  const texts = lengths.map((length) => 'x'.repeat(length));
  const cutter = await aCutter(context, texts);
  assert.equal(cutter.settings.tokens, 32);
  const cut = cutter.begin('train');
  for (const [i, text] of texts.entries()) assert.equal(cut(`${i}`, Buffer.from(text)).length, 1);
  assert.match(cutter.warnings().join(), /^5 of 100 texts .*truncated to 32 tokens/);
  assert.equal((await aCutter(context, ['x'.repeat(500)])).settings.tokens, 100);
  assert.equal((await aCutter(context, texts, { input: { tokens: 24 } })).settings.tokens, 24);
});

test("a system prompt that all training conversations share becomes the chat model's default system prompt", async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyChat(folder);
  const [file, config] = ['tokenizer.json', 'tokenizer_config.json'].map((name) => path.join(folder, 'llama', name));
  const tokenizer = { tokenizer: file as string, config: config as string };
  const spoken = (system: string, i: number): string =>
    JSON.stringify([
      { role: 'system', content: system },
      ...[{ role: 'user', content: `Q${i}` }, { role: 'assistant', content: 'A' }], // biome-ignore format: a table
    ]);
  const settingsOf = async (systems: readonly string[]) => {
    const all = systems.map(spoken);
    return (await aCutter(context, all, { labels: 'replies', tokenizer })).settings;
  };
  const { tokens, chat } = await settingsOf(['Be kind.', 'Be kind.']);
  assert.deepEqual([tokens, chat], [100, { system: 'Be kind.', end: 256 }]);
  assert.equal((await settingsOf(['Be kind.', 'Be short.'])).chat?.system, undefined);
  assert.deepEqual(promptTurns('Who?', chat).map(({ role }) => role), ['system', 'user']); // biome-ignore format: one line
  assert.throws(() => promptTurns(' ', chat), /empty question/);
});

test('language modeling concatenates texts, but never across splits', async (context) => {
  const cutter = await aCutter(context, [], { labels: 'none' as const, input: { tokens: 4 } });
  const cut = cutter.begin('train');
  assert.deepEqual(
    cut('a', Buffer.from('abc')).map(({ id, bytes }) => [id, tokensIn(bytes).at(-1)]),
    [['a#0', 256]],
  );
  assert.deepEqual(cut('b', Buffer.from('ab')), []);
  assert.deepEqual(
    cut('c', Buffer.from('abcde')).map(({ id }) => id),
    ['b#0', 'c#0'],
  );
  assert.deepEqual(
    cutter
      .begin('train')('d', Buffer.from('abcd'))
      .map(({ id }) => id),
    ['d#0'],
  );
});

test('the prompt for generating example text is the start of a document, cut at a word boundary', async (context) => {
  const cutter = await aCutter(context, [], { labels: 'none' as const, input: { tokens: 40 } });
  const promptOf = (text: string): string => String.fromCharCode(...(cutter.promptOf?.(Buffer.from(text)) ?? []));
  assert.equal(promptOf('All rights of the author are reserved.'), 'All rights of the');
  assert.equal(promptOf('Hi you'), 'Hi');
  assert.equal(promptOf('Incomprehensibilities'), 'Incomprehen');
  assert.equal((await aCutter(context, ['A text'])).promptOf, undefined);
});

test('a document that is read in several parts gets no EOS token between the parts', async (context) => {
  const options = { labels: 'none' as const, input: { tokens: 4 } };
  const [parts, whole] = [
    await aCutter(context, [], { ...options, areParts: true }),
    await aCutter(context, [], options),
  ];
  const cut = parts.begin('train');
  assert.deepEqual(cut('a', Buffer.from('abc')), []);
  assert.equal(cut('b', Buffer.from('d')).length, 1);
  assert.notEqual(parts.key, whole.key);
});

test('<|endoftext|> markers split a text file into documents that each end with one EOS token', async (context) => {
  const marked = 'ab<|endoftext|>\ncd\n<|endoftext|><|endoftext|>\n';
  const rowsOf = async (wishes: Partial<ChunkerOptions<TextSettings>>): Promise<number[]> => {
    const cutter = await aCutter(context, [], { labels: 'none' as const, input: { tokens: 1 }, ...wishes });
    return cutter
      .begin('train')('a', Buffer.from(marked))
      .flatMap(({ bytes }) => tokensIn(bytes));
  };
  const [a, b, c, d, line, end] = [97, 98, 99, 100, 10, 256];
  const expected = [a, b, end, c, d, line, end];
  assert.deepEqual(await rowsOf({}), expected);
  assert.deepEqual(await rowsOf({ areParts: true }), expected);
  assert.deepEqual(await rowsOf({ omitsEos: true }), [a, b, end, line, c, d, line, end, end, line]);
  const keyOf = async (wishes: Partial<ChunkerOptions<TextSettings>>) =>
    (await aCutter(context, [], { labels: 'none' as const, ...wishes })).key;
  assert.notEqual(await keyOf({}), await keyOf({ omitsEos: true }));
});

test('a warning is given if many texts contain characters that the tokenizer maps to the unknown token', async (context) => {
  const tokenizer = await writtenTokenizer(context, wordTokenizer('fine', '[UNK]'));
  const warningsOf = async (...texts: string[]) =>
    (await aCutter(context, texts, { tokenizer })).vocabularyWarnings?.();
  assert.match(String(await warningsOf('fine 😀', 'fine')), /^1 of 2 .*"😀".*\[UNK\]/);
  assert.deepEqual(await warningsOf('fine 😀', ...Array<string>(20).fill('fine fine [UNK]')), []);
});
