import assert from 'node:assert/strict';
import { access, readFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { eosTokenIdIn, tokenizerFiles } from './tokenizer-files.ts';

const words = '[PAD]\n[UNK]\n[CLS]\n[SEP]\nthaw\n';

async function found(
  context: TestContext,
  files: Readonly<Record<string, string>>,
  { hasCache = true, isChat = false } = {},
) {
  const folder = await folderWith(context, files);
  const fetch = async (name: string) => {
    const file = path.join(folder, name);
    return access(file).then(
      () => ({ file }),
      () => null,
    );
  };
  const options = { what: 'the model', isChat, cacheDirectory: hasCache ? path.join(folder, 'cache') : undefined };
  const { tokenizer, files: read } = await tokenizerFiles(fetch, options);
  const own = (file: string): string => path.relative(folder, file);
  return {
    tokenizer,
    names: [own(tokenizer.tokenizer), own(tokenizer.config)],
    read: read.map(({ file }) => own(file)),
  };
}

test('the tokenizer comes from tokenizer.json, or is built from vocab.txt', async (context) => {
  const config = { 'tokenizer_config.json': '{}' };
  const names = ['tokenizer.json', 'tokenizer_config.json'];
  const whole = await found(context, { ...config, 'tokenizer.json': '{}', 'vocab.txt': words });
  assert.deepEqual([whole.names, whole.read], [names, names]);
  const made = await found(context, { ...config, 'vocab.txt': words });
  assert.match(made.names[0] ?? '', /^cache\/.*\/tokenizer\.json$/);
  assert.deepEqual(made.read, ['vocab.txt', 'tokenizer_config.json']);
  assert.equal(JSON.parse(await readFile(made.tokenizer.tokenizer, 'utf8')).model.vocab.thaw, 4);
  const missing = (name: string) => ({ code: 'NotSupported', message: new RegExp(`^the model: found no ${name}`) });
  await assert.rejects(found(context, config), missing('tokenizer\\.json'));
  await assert.rejects(
    found(context, { ...config, 'vocab.txt': words }, { hasCache: false }),
    missing('tokenizer\\.json'),
  );
  await assert.rejects(found(context, { 'tokenizer.json': '{}' }), missing('tokenizer_config\\.json'));
});

test('a tokenizer without a chat template in its config gets the one from chat_template.jinja', async (context) => {
  const files = { 'tokenizer.json': '{}', 'chat_template.jinja': 'new' };
  const templateOf = async (config: object): Promise<unknown> => {
    const { tokenizer } = await found(context, { ...files, 'tokenizer_config.json': JSON.stringify(config) });
    return JSON.parse(await readFile(tokenizer.config, 'utf8'));
  };
  assert.deepEqual(await templateOf({ a: 1 }), { a: 1, chat_template: 'new' });
  assert.deepEqual(await templateOf({ chat_template: 'old' }), { chat_template: 'old' });
});

test("the EOS token is the first non-negative integer in the config's eos_token_id", () => {
  const ids = [0, [-1, 7, 8], null, 1.5].map((eos_token_id) => eosTokenIdIn({ eos_token_id }));
  assert.deepEqual(ids, [{ endId: 0 }, { endId: 7 }, {}, {}]);
});

test('stop tokens come from generation_config.json, or else config.json', async (context) => {
  const files = { 'tokenizer.json': '{}', 'tokenizer_config.json': '{}' };
  const [config, generation] = [
    { 'config.json': '{"eos_token_id": 1}' },
    { 'generation_config.json': '{"eos_token_id": [2, 3]}' },
  ];
  for (const [more, ends, last] of [
    [{ ...config, ...generation }, [2, 3], 'generation_config.json'],
    [config, [1], 'tokenizer_config.json'],
    [{}, [], 'tokenizer_config.json'],
  ] as const) {
    const { tokenizer, read } = await found(context, { ...files, ...more }, { isChat: true });
    assert.deepEqual([tokenizer.answerEnds, read.at(-1)], [ends, last]);
  }
});

test('a tokenizer built from vocab.txt follows do_lower_case in tokenizer_config.json', async (context) => {
  const { tokenizer } = await found(context, {
    'tokenizer_config.json': '{"do_lower_case": false}',
    'vocab.txt': words,
  });
  assert.equal(JSON.parse(await readFile(tokenizer.tokenizer, 'utf8')).normalizer.lowercase, false);
  assert.equal(path.basename(tokenizer.config), 'tokenizer_config.json');
});

test('in a chat job, chat_template.jinja overrides the template in the tokenizer config', async (context) => {
  for (const chat_template of ['old', null, 'new']) {
    const files = {
      'tokenizer.json': '{}',
      'chat_template.jinja': 'new',
      'tokenizer_config.json': JSON.stringify({ chat_template }),
    };
    const { tokenizer, names } = await found(context, files, { isChat: true });
    assert.equal(JSON.parse(await readFile(tokenizer.config, 'utf8')).chat_template, 'new');
    assert.equal(names[1] === 'tokenizer_config.json', chat_template === 'new');
  }
});
