import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { digestOfJson } from '@thaw/common/data/digest.ts';
import { byteTokenizer, pairTokenizer } from '../../../../test/support/fixtures/tiny-texts.ts';
import { wordTokenizer, writtenTokenizer } from './testing/written-tokenizer.ts';
import { openChatTokenizer, openTokenizer, openUnsharedTokenizer, padOrTruncate } from './tokenize.ts';

const bytes = byteTokenizer();
/** The tokenizer of bytes with one more token, 257. */
const withAdded = (content: string, special: boolean) => ({
  ...bytes,
  added_tokens: [...bytes.added_tokens, { ...bytes.added_tokens[0], id: 257, content, special }],
});
const digits = (individual_digits: boolean) => ({
  pre_tokenizer: { type: 'Sequence', pretokenizers: [{ type: 'Digits', individual_digits }] },
});

test('the tokenizer reports which special tokens go before, between and after texts', async (context) => {
  const { ends, between, encode, decode, spell } = await openTokenizer(
    await writtenTokenizer(context, pairTokenizer(2)),
  );
  assert.deepEqual({ ends, between }, { ends: [[256], [256]], between: [256, 256] });
  const ids = encode('a .');
  assert.deepEqual([decode(ids), spell(ids), decode([]), spell([])], ['a .', '<|endoftext|>a .<|endoftext|>', '', '']);
});

test("the tokenizer's unknown token is found from either unk_id or unk_token", async (context) => {
  for (const [said, unknown] of [
    [{ unk_id: 0 }, 0],
    [{ unk_token: '?' }, 63],
    [{}, undefined],
  ] as const) {
    const files = await writtenTokenizer(context, { ...bytes, model: { ...bytes.model, ...said } });
    assert.equal((await openTokenizer(files)).unknown, unknown);
  }
});

test('the Digits pre-tokenizer splits off non-Latin digits too, as a group or individually', async (context) => {
  for (const [isSingly, ids] of [
    [true, [0, 1, 1]],
    [false, [0, 2]],
  ] as const) {
    const files = await writtenTokenizer(context, { ...wordTokenizer('a', '३', '३३', '?'), ...digits(isSingly) });
    const { encode, dividesNumbers } = await openTokenizer(files);
    assert.deepEqual([encode('a३३'), dividesNumbers], [ids, true]);
  }
});

test('a tokenizer that Thaw patches for compatibility gets a different cache key than its unpatched files', async (context) => {
  for (const [changes, isOfFiles] of [
    [{}, true],
    [digits(true), false],
    [{ normalizer: { type: 'BertNormalizer' } }, false],
    [{ normalizer: { type: 'Precompiled', precompiled_charsmap: Buffer.alloc(4).toString('base64') } }, false],
  ] as const) {
    const json = { ...wordTokenizer('a', '?'), ...changes };
    const { digest } = await openTokenizer(await writtenTokenizer(context, json));
    assert.equal(digest === digestOfJson([JSON.stringify(json), '{}']), isOfFiles, JSON.stringify(changes));
  }
});

test('the end-of-turn token comes from the chat template, falling back to the EOS token', async (context) => {
  const named = { eos_token: '<|endoftext|>' };
  for (const [behind, config, answerEnds, end, otherEnds] of [
    ['<|done|>', named, [], 257, [256]],
    ['<|done|>', {}, [257, 256, 9], 257, [256, 9]],
    ['.<|done|>', named, [], 256, []],
    ['.', {}, [], undefined, [256]],
    ['', { eos_token: '<unknown>' }, [], undefined, []],
  ] as const) {
    const chat_template = `{% for one in messages %}{% if one.role == 'assistant' %}{{ one.content }}${behind}{% endif %}{% endfor %}`;
    const files = await writtenTokenizer(context, withAdded('<|done|>', true), { ...config, chat_template });
    const speaker = await openChatTokenizer({ ...files, answerEnds });
    assert.deepEqual([speaker.end, speaker.otherEnds], [end, otherEnds], behind);
  }
});

test('escaped special tokens are tokenized as plain text', async (context) => {
  for (const [json, ids] of [
    [withAdded('[x]', true), [...Buffer.from('x[x]')]],
    [{ ...withAdded('[x]', true), pre_tokenizer: null }, [...Buffer.from('x[x]')]],
    [withAdded('[x]', false), [120, 257]],
  ] as const) {
    const { escapeSpecialTokens, encodePart } = await openUnsharedTokenizer(await writtenTokenizer(context, json));
    const quoted = escapeSpecialTokens();
    assert.deepEqual([encodePart(quoted('x[x]')), quoted('x endoftext')], [ids, 'x endoftext']);
  }
  const signless = await openUnsharedTokenizer(await writtenTokenizer(context, wordTokenizer('?')));
  assert.equal(signless.escapeSpecialTokens()('ab'), 'ab');
});

test('a loaded tokenizer is reused unless its files or its options have changed', async (context) => {
  const files = await writtenTokenizer(context, wordTokenizer('a', 'b', '?'));
  assert.equal(await openTokenizer(files), await openTokenizer({ ...files }));
  assert.notEqual((await openUnsharedTokenizer(files)).encode, (await openTokenizer(files)).encode);
  assert.notEqual(await openTokenizer(files), await openTokenizer({ ...files, endId: 0 }));
  await openTokenizer(files);
  await writeFile(files.tokenizer, JSON.stringify(wordTokenizer('b', 'a', '?')));
  assert.deepEqual((await openTokenizer(files)).encode('b'), [0]);
});

test("truncation removes the tokens before a sequence's final token, so the end marker survives", () => {
  assert.deepEqual(
    [5, 4, 3].map((tokens) => padOrTruncate([1, 2, 3, 4], tokens).join(' ')),
    ['1 2 3 4 -1', '1 2 3 4', '1 2 4'],
  );
});
