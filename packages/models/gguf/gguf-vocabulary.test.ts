import assert from 'node:assert/strict';
import { it } from 'node:test';
import { preTokenizers } from '../../../test/support/fixtures/synthetic-decoders.ts';
import { type TokenizerJson, tokenNames, vocabularyProblem, vocabularySettings } from './gguf-vocabulary.ts';

const model = { type: 'BPE', vocab: { a: 0, b: 1, ab: 2 }, merges: [['a', 'b']] };
const usual = { pre_tokenizer: preTokenizers['gpt-2'], model };

for (const [json, problem] of [
  [{ ...usual, model: { ...model, type: 'Unigram' } }, /Unigram, not BPE$/],
  [{ ...usual, normalizer: { type: 'Lowercase' } }, /normalizer Lowercase/],
  [
    { ...usual, pre_tokenizer: { ...preTokenizers['gpt-2'], add_prefix_space: true } },
    /pre_tokenizer \(ByteLevel\) that is not/,
  ],
  [{ ...usual, model: { ...model, ignore_merges: true } }, /pre_tokenizer \(ByteLevel\) that is not/],
  [
    { pre_tokenizer: { type: 'Digits' }, model: { ...model, byte_fallback: true } },
    /pre_tokenizer \(Digits\) that is not/,
  ],
] as const) {
  it(`GGUF export rejects a tokenizer that llama.cpp would apply differently: ${JSON.stringify(json).slice(0, 110)}`, () => {
    assert.match(vocabularyProblem(json) ?? '', problem);
  });
}

it('the GGUF vocabulary has a token and a token type for each embedding row', () => {
  const added = [{ id: 3, content: '<end>', special: true }, { id: 4, content: '<think>' }]; // biome-ignore format: a table
  const json = { ...usual, added_tokens: added };
  assert.equal(vocabularyProblem(json), null);
  assert.deepEqual(vocabularySettings(json, tokenNames(json, 6)), {
    'tokenizer.ggml.model': 'gpt2',
    'tokenizer.ggml.pre': 'gpt-2',
    'tokenizer.ggml.tokens': { texts: ['a', 'b', 'ab', '<end>', '<think>', '[PAD5]'] },
    'tokenizer.ggml.token_type': { wholes: [1, 1, 1, 3, 4, 5] },
    'tokenizer.ggml.merges': { texts: ['a b'] },
  });
});

it('GGUF export maps each known pre-tokenizer to its llama.cpp name', () => {
  for (const [name, pre_tokenizer] of Object.entries(preTokenizers)) {
    const ignore_merges = name === 'llama-bpe' || name === 'tekken';
    const json = { normalizer: { type: 'NFC' }, pre_tokenizer, model: { ...model, ignore_merges } } as TokenizerJson;
    assert.equal(vocabularyProblem(json), null, name);
    assert.equal(vocabularySettings(json, [])['tokenizer.ggml.pre'], name);
  }
});

it('GGUF export rejects a pre-tokenizer that is missing or splits text differently than llama.cpp', () => {
  const [split, bytes] = preTokenizers.qwen2.pretokenizers;
  for (const steps of [
    [{ ...split, invert: true }, bytes],
    [{ ...split, behavior: 'Removed' }, bytes],
    [{ type: 'Digits', individual_digits: false }, preTokenizers['gpt-2']],
  ]) {
    const json = { model, pre_tokenizer: { type: 'Sequence', pretokenizers: steps } } as TokenizerJson;
    assert.match(vocabularyProblem(json) ?? '', /pre_tokenizer \(\w+, ByteLevel\) that is not/);
  }
  assert.match(vocabularyProblem({ model }) ?? '', /pre_tokenizer \(none\)/);
});

it('GGUF export derives the token scores of a SentencePiece vocabulary from its merge order', () => {
  const vocab = { '<unk>': 0, '<0x0A>': 1, a: 2, aa: 3, aaa: 4, beyond: 5 };
  const normalizers = [{ type: 'Prepend' }, { type: 'Replace', pattern: { String: ' ' } }];
  const json = {
    added_tokens: [{ id: 0, content: '<unk>', special: true }],
    normalizer: { type: 'Sequence', normalizers },
    pre_tokenizer: { type: 'Metaspace' },
    model: { vocab, merges: ['a a', 'aa a', 'a aa'], byte_fallback: true, unk_token: '<unk>' },
  };
  assert.equal(vocabularyProblem(json), null);
  assert.deepEqual(vocabularySettings(json, tokenNames(json, 5)), {
    'tokenizer.ggml.model': 'llama',
    'tokenizer.ggml.pre': 'default',
    'tokenizer.ggml.tokens': { texts: ['<unk>', '<0x0A>', 'a', 'aa', 'aaa'] },
    'tokenizer.ggml.token_type': { wholes: [2, 6, 1, 1, 1] },
    'tokenizer.ggml.scores': { floats: [-3, -3, -3, -0, -1] },
  });
  const other = { ...json, normalizer: { type: 'Replace', pattern: { String: '\t' } } };
  assert.match(vocabularyProblem(other) ?? '', /the normalizer Replace/);
});

it('GGUF export rejects a SentencePiece pre-tokenizer that does more than split at spaces', () => {
  const problemOf = (...pretokenizers: { readonly type: string }[]) =>
    vocabularyProblem({ pre_tokenizer: { type: 'Sequence', pretokenizers }, model: { ...model, byte_fallback: true } });
  const atSpaces = (type: string) => ({ type, pattern: { String: ' ' } });
  assert.equal(problemOf(atSpaces('Split')), null);
  assert.match(problemOf(atSpaces('Split'), { type: 'Digits' }) ?? '', /pre_tokenizer \(Split, Digits\)/);
  assert.match(problemOf(atSpaces('Strip')) ?? '', /pre_tokenizer \(Strip\)/);
});

it('GGUF export marks <unk> and byte tokens as normal tokens in a byte-level BPE vocabulary', () => {
  const json = {
    ...usual,
    added_tokens: [{ id: 2, content: '<beyond>' }],
    model: { vocab: { '<unk>': 0, '<0x0A>': 1, beyond: 2 }, unk_token: '<unk>' },
  };
  assert.deepEqual(vocabularySettings(json, tokenNames(json, 2))['tokenizer.ggml.token_type'], { wholes: [1, 1] });
});

it('GGUF export does not give special treatment to whitespace tokens added to SentencePiece', () => {
  const added = ['▁▁', '<b>'].map((content, i) => ({ id: 3 + i, content }));
  const json = { model: { ...model, byte_fallback: true }, added_tokens: added };
  assert.deepEqual(vocabularySettings(json, tokenNames(json, 5))['tokenizer.ggml.token_type'], {
    wholes: [1, 1, 1, 1, 4],
  });
});
