import assert from 'node:assert/strict';
import { it } from 'node:test';
import { documentSeparators, endOfText } from './end-of-text.ts';

const tokens = ['a', '<|endoftext|>', '</s>'];
const tokenizer = {
  token_to_id: (name: string) => (tokens.includes(name) ? tokens.indexOf(name) : undefined),
  id_to_token: (id: number) => tokens[id],
};

it('the EOS token is found by its configured name, by its ID in config.json, or as <|endoftext|>', () => {
  const found = (settings: object, endId?: number) => endOfText(tokenizer, settings, endId)?.name;
  assert.equal(found({ eos_token: '</s>' }, 1), '</s>');
  assert.equal(found({ eos_token: { content: '</s>' } }), '</s>');
  assert.equal(found({}, 2), '</s>');
  assert.equal(found({ eos_token: null }), '<|endoftext|>');
  assert.equal(found({}, 50256), '<|endoftext|>', 'a number that the tokenizer does not know');
  assert.equal(endOfText({ ...tokenizer, token_to_id: () => undefined }, {}, undefined), undefined);
});

it("documents are split at <|endoftext|> and at the tokenizer's EOS token", () => {
  assert.deepEqual('a</s>\n b<|endoftext|>c'.split(documentSeparators('</s>')), ['a', 'b', 'c']);
  assert.deepEqual('a</s>b'.split(documentSeparators()), ['a</s>b']);
});

it('the EOS token name in tokenizer_config.json takes precedence over the ID in config.json', () => {
  assert.deepEqual(endOfText(tokenizer, { eos_token: '</s>' }, 1), { id: 2, name: '</s>', isNamed: true });
  assert.deepEqual(endOfText(tokenizer, {}, 0), { id: 0, name: 'a', isNamed: false });
  assert.equal(endOfText(tokenizer, { eos_token: '<end>' }, 1), undefined);
});
