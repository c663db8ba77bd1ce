import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import type { Graph } from '@thaw/graph/graph.ts';
import { fc } from '../../../../test/support/fast-check.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { writeTinyTexts } from '../../../../test/support/fixtures/tiny-texts.ts';
import type { TokenizerFiles } from '../modality.ts';
import { openTextChunker } from './chunk-texts.ts';
import { encodedWords } from './encode-words.ts';
import { visibleWords, wordSequences } from './tag-words.ts';
import type { TextSettings } from './text-settings.ts';

/** Pre-tokenization as in GPT-2 and RoBERTa. Each piece is one token here. */
const joining = / ?'(?:s|t|ll)| ?\p{L}+| ?\p{N}+| ?[^\s\p{L}\p{N}]+|\s+(?!\S)|\s+/gu;
/** Pre-tokenization as in BERT: each punctuation mark is a word, and other symbols count as letters. */
const dividing = /[\p{L}\p{N}\p{S}]+|\p{P}/gu;

const encoderOf = (pattern: RegExp) => (text: string) =>
  Array.from(text.matchAll(pattern), ([piece]) =>
    [...piece].reduce((sum, sign) => 31 * sum + (sign.codePointAt(0) ?? 0), 7),
  );

function wordsOf(text: string, pattern: RegExp): string[] {
  return encodedWords(text, { encodePart: encoderOf(pattern) }).map(({ start, end }) => text.slice(start, end));
}

test('grouping tokens by word yields the same tokens as encoding the whole text', () => {
  const sign = fc.constantFrom('a', 'don', 't', "'", 's', '.', '!', '"', '(', '€', '5', ' ', '\n', '北', 'é', '🙂');
  const text = fc.array(sign, { maxLength: 100 }).map((signs) => signs.join('').trimEnd());
  for (const encode of [joining, dividing].map(encoderOf)) {
    const keeps = (one: string) => {
      const words = encodedWords(one, { encodePart: encode });
      assert.deepEqual(words.flatMap(({ ids }) => ids), encode(one)); // biome-ignore format: one line
      assert.ok(words.every(({ start, end }, i) => start >= (words[i - 1]?.end ?? 0) && end > start));
    };
    fc.assert(fc.property(text, keeps), { numRuns: 200 });
  }
});

test('word boundaries never fall inside a token', () => {
  assert.deepEqual(wordsOf('I don\'t know "Ada Lee"...', joining), [
    'I',
    'don',
    "'t",
    'know',
    '"',
    'Ada',
    'Lee',
    '"...',
  ]);
  assert.deepEqual(wordsOf('5€ (Ada) 🙂Rome.', dividing), ['5€', '(', 'Ada', ')', '🙂Rome', '.']);
  assert.deepEqual(wordsOf('我住在北京', /./gu), ['我', '住', '在', '北', '京']);
});

test('a word directly before an emoji does not become an unknown token', () => {
  const encodePart = (text: string) =>
    (text.match(/\S+/g) ?? []).map((word) => (/^\w+$/.test(word) ? word.length + 10 : 3));
  const wordsBy = (unknown?: number) =>
    encodedWords('It is Ann🙂 a🙂', { encodePart, unknown }).map(({ ids }) => ids[0]);
  assert.deepEqual([wordsBy(), wordsBy(3)], [[12, 12, 3, 3], [12, 12, 13, 3, 11, 3]]); // biome-ignore format: one line
});

test('grouping tokens by word takes linear time on a long text without spaces', () => {
  let read = 0;
  const encode = (text: string): number[] => {
    read += text.length;
    return encoderOf(/..?/gsu)(text);
  };
  const { length } = encodedWords('北'.repeat(20_000), { encodePart: encode });
  assert.ok(length > 0 && read < 100 * 20_000, `${read} characters`);
});

test('a model without keepsTokens splits "don\'t" into three words instead of two', () => {
  const encoder = { encodePart: encoderOf(joining), ends: [[1], [2]] as const };
  const tokensOf = (keepsTokens?: true) => wordSequences("don't", 8, { ...encoder, keepsTokens })[0]?.words.length;
  assert.deepEqual([tokensOf(), tokensOf(true)], [3, 2]);
});

test('a trained model without keepsTokens keeps its word-by-word tokenization', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyTexts(folder);
  const [tokenizer, config] = ['tokenizer.json', 'tokenizer_config.json'].map((name) =>
    path.join(folder, 'bert', name),
  );
  const opened = (settings: Omit<TextSettings, 'tokens'>) =>
    openTextChunker({
      settings: { tokens: 16, ...settings },
      input: { tokens: 16 },
      graph: { layers: [] } as unknown as Graph,
      tokenizer: { tokenizer, config } as TokenizerFiles,
      labels: 'entities',
      classes: [],
      areParts: false,
      some: async function* () {},
    });
  const [today, result] = [await opened({}), await opened({ hasWords: true })];
  assert.deepEqual([today, result].map(({ settings }) => settings.keepsTokens), [true, undefined]); // biome-ignore format: one line
  assert.notEqual(today.key, result.key);
  assert.equal((await opened(today.settings)).key, today.key);
});

test('NER treats a mention, a hashtag or a name with underscores as one word, with unchanged tokens', () => {
  const text = '@ada_l, see #Rome_2 and _x_ in C# at a@b.org or #北京 @ me ☀️#sun';
  const encoder = { encodePart: encoderOf(dividing), ends: [[], []] as const };
  const words = visibleWords(text, { tokens: 40, keepsTokens: true, joinsIdentifiers: true }, encoder);
  assert.equal(
    words.map((word) => word.text).join('|'),
    '@ada_l|,|see|#Rome_2|and|_x_|in|C|#|at|a|@|b|.|org|or|#|北京|@|me|☀|#sun',
  );
  const idsOf = (joinsIdentifiers: boolean) =>
    wordSequences(text, 40, { ...encoder, keepsTokens: true, joinsIdentifiers })[0]?.ids;
  assert.deepEqual(idsOf(true), idsOf(false));
});

test('a trained NER model keeps the word boundaries that it was trained with', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyTexts(folder);
  const [tokenizer, config] = ['tokenizer.json', 'tokenizer_config.json'].map((name) =>
    path.join(folder, 'bert', name),
  );
  const joins = async (settings: Omit<TextSettings, 'tokens'>) => {
    const chunker = await openTextChunker({
      settings: { tokens: 16, ...settings },
      input: { tokens: 16 },
      graph: { layers: [] } as unknown as Graph,
      tokenizer: { tokenizer, config } as TokenizerFiles,
      labels: 'entities',
      classes: [],
      areParts: false,
      some: async function* () {},
    });
    return chunker.settings.joinsIdentifiers;
  };
  assert.equal(await joins({}), true);
  const trained = { hasWords: true, keepsTokens: true } as const;
  assert.equal(await joins(trained), undefined);
  assert.equal(await joins({ ...trained, joinsIdentifiers: true }), true);
});

test('word offsets refer to the original text', () => {
  const text = 'Hi 🙂🙂 there\r\nAnn is here';
  const encoder = { encodePart: encoderOf(joining), ends: [[], []] as const };
  const words = visibleWords(text, { tokens: 20, keepsTokens: true }, encoder);
  const characters = [...text];
  for (const word of words) assert.equal(characters.slice(word.start, word.end).join(''), word.text);
  assert.deepEqual([words.length, words.at(-3)?.text], [6, 'Ann']);
});

test('each word gets the token IDs that it has within the whole text, not those it would have alone', () => {
  const cases: readonly (readonly [text: string, tokens: Record<string, number[]>, words: string[]])[] = [
    ['a.', { 'a.': [1, 2], a: [1], '.': [9] }, ['a 1', '. 2']],
    ['a.', { 'a.': [0], a: [0], '.': [0] }, ['a. 0']],
    ['a~', { 'a~': [1], a: [1] }, ['a 1']],
    ['~ a', { ' a': [1] }, ['a 1']],
  ];
  for (const [text, tokens, words] of cases) {
    const found = encodedWords(text, { encodePart: (part) => tokens[part] ?? [], unknown: 0 });
    assert.deepEqual(
      found.map(({ start, end, ids }) => `${text.slice(start, end)} ${ids}`),
      words,
    );
  }
});
