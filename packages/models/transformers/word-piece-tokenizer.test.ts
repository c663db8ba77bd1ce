import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { openTokenizer } from '@thaw/tasks/modalities/texts/tokenize.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { wordPieceTokenizer } from './word-piece-tokenizer.ts';

const words = '[PAD]\n[UNK]\n[CLS]\n[SEP]\nthaw\n##ing\nοδοσ\n!\n';

test('a tokenizer built from vocab.txt tokenizes like BERT, including Greek and Chinese text', async (context) => {
  const folder = await temporaryFolder(context);
  const files = { tokenizer: path.join(folder, 'tokenizer.json'), config: path.join(folder, 'tokenizer_config.json') };
  await writeFile(files.tokenizer, JSON.stringify(wordPieceTokenizer(words, {}, 'm')));
  await writeFile(files.config, '{}');
  const { encode, between } = await openTokenizer(files);
  assert.deepEqual(encode('Thawing ΟΔΟΣ! ice'), [2, 4, 5, 6, 7, 1, 3]);
  // A Chinese character is a word by itself, and a control character is left out.
  assert.deepEqual([encode('thaw北th\u0007aw'), between], [[2, 4, 1, 4, 3], [3]]);
});

test('the WordPiece tokenizer takes do_lower_case and strip_accents from the tokenizer config', () => {
  const { normalizer, model } = Object(
    wordPieceTokenizer(words.replaceAll('\n', '\r\n'), { do_lower_case: false, strip_accents: true }, 'm'),
  );
  assert.deepEqual([normalizer.lowercase, normalizer.strip_accents], [false, true]);
  assert.deepEqual(Object.keys(model.vocab), words.trimEnd().split('\n'));
});

test("the WordPiece tokenizer rejects a vocabulary without BERT's special tokens", () => {
  assert.throws(() => wordPieceTokenizer('a\nb\n', {}, 'm'), { code: 'ModelInvalid', message: /^m: found no \[UNK\]/ });
});

test('the WordPiece tokenizer lists its special tokens in added_tokens, as transformers does', () => {
  const flags = { single_word: false, lstrip: false, rstrip: false, normalized: false, special: true };
  const { added_tokens, post_processor } = Object(wordPieceTokenizer(words, {}, 'm'));
  assert.deepEqual(
    added_tokens,
    ['[PAD]', '[UNK]', '[CLS]', '[SEP]'].map((content, id) => ({ id, content, ...flags })),
  );
  const pair = post_processor.pair.flatMap(Object.values).map(Object.values).join(' ');
  assert.equal(pair, '[CLS],0 A,0 [SEP],0 B,1 [SEP],1');
});
