import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Tokenizer } from '@huggingface/tokenizers';
import { patchBertTokenizer } from './bert-normalizer.ts';
import { wordTokenizer } from './testing/written-tokenizer.ts';

function bert(lowercase: boolean): (text: string) => string[] {
  const json = {
    added_tokens: [],
    post_processor: null,
    decoder: null,
    normalizer: { type: 'BertNormalizer', lowercase, strip_accents: null },
    pre_tokenizer: { type: 'BertPreTokenizer' },
    model: { type: 'WordPiece', unk_token: '?', continuing_subword_prefix: '##', vocab: { '?': 0 } },
  };
  const tokenizer = new Tokenizer(json, {});
  assert.equal(patchBertTokenizer(tokenizer, json), true);
  return (text) => tokenizer.pre_tokenizer?.(tokenizer.normalizer?.(text) ?? '') ?? [];
}

// The words are those that tokenizers 0.23.3 gives in Python.
const cases = [
  ['accents and case', 'Ça naïve ΟΔΟΣ', ['ca', 'naive', 'οδοσ'], ['Ça', 'naïve', 'ΟΔΟΣ']],
  ['a mark that is punctuation since Unicode 14', 'a\u061db c!', ['a\u061db', 'c', '!'], ['a\u061db', 'c', '!']],
  ['CJK characters outside the BMP', 'x𠀀𠀁', ['x', '𠀀', '𠀁'], ['x', '𠀀', '𠀁']],
  ['control and format characters', 'a\u0085b\u200bc\0\ufffd\td', ['abc', 'd'], ['abc', 'd']],
  ['surrogate pairs', '👍🏽𑇍x', ['👍🏽', '𑇍', 'x'], ['👍🏽', '𑇍', 'x']],
] as const;
for (const [what, text, lower, kept] of cases) {
  test(`BERT pre-tokenization matches the Python tokenizers library: ${what}`, () => {
    assert.deepEqual(bert(true)(text), lower);
    assert.deepEqual(bert(false)(text), kept);
  });
}

test('BERT strips accents and splits at Unicode punctuation', () => {
  assert.deepEqual(bert(true)('Café’s, ok'), ['cafe', '’', 's', ',', 'ok']);
});

test('BERT text normalization honors tokenizer options such as strip_accents and clean_text', () => {
  for (const [settings, expected] of [
    [{}, 'e  北 x'],
    [{ strip_accents: false }, 'é  北 x'],
    [{ strip_accents: true, lowercase: false }, 'E  北 x'],
    [{ handle_chinese_chars: false }, 'e 北x'],
    [{ clean_text: false }, 'e\t 北 \u200bx'],
  ] as const) {
    const json = { ...wordTokenizer('?'), normalizer: { type: 'BertNormalizer', ...settings } };
    const tokenizer = new Tokenizer(json, {});
    assert.equal(patchBertTokenizer(tokenizer, json), true);
    assert.equal(tokenizer.normalizer?.('É\t北\u200bx'), expected);
  }
});

test('BERT punctuation splitting is not applied to a tokenizer that only splits at whitespace', () => {
  for (const [type, isChanged, words] of [
    ['WhitespaceSplit', false, ['é!']],
    ['BertPreTokenizer', true, ['é', '!']],
  ] as const) {
    const json = { ...wordTokenizer('?'), normalizer: { type: 'Lowercase' }, pre_tokenizer: { type } };
    const tokenizer = new Tokenizer(json, {});
    assert.equal(patchBertTokenizer(tokenizer, json), isChanged);
    assert.deepEqual(tokenizer.pre_tokenizer?.(tokenizer.normalizer?.('É!') ?? ''), words);
  }
});
