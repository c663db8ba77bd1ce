import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { writeTinyChat } from '../../../../test/support/fixtures/tiny-texts.ts';
import { openTemplate } from './chat-template.ts';
import { openChatTokenizer, openTokenizer } from './tokenize.ts';

it('the chat tokenizer takes the end-of-turn token from the chat template, regardless of the EOS token', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyChat(folder);
  const [tokenizer, config] = ['tokenizer.json', 'tokenizer_config.json'].map((name) =>
    path.join(folder, 'llama', name),
  ) as [string, string];
  const endOfText = (await openTokenizer({ tokenizer, config })).end;
  assert.equal((await openChatTokenizer({ tokenizer, config })).end, endOfText);
  const changed = async (file: string, change: (json: Record<string, unknown>) => object): Promise<void> => {
    const json = JSON.parse(await readFile(file, 'utf8'));
    await writeFile(file, JSON.stringify({ ...json, ...change(json) }));
  };
  const done = { id: 257, content: '<|done|>', special: true };
  await changed(tokenizer, ({ added_tokens: added }) => {
    const [first] = added as object[];
    return { added_tokens: [first, { ...first, ...done }] };
  });
  await changed(config, ({ chat_template: template }) => ({
    chat_template: String(template).replace('eos_token', `'${done.content}'`),
  }));
  assert.equal((await openChatTokenizer({ tokenizer, config })).end, done.id);
  await changed(config, () => ({ chat_template: "{{ raise_exception('no') }}" }));
  assert.equal(
    (await openChatTokenizer({ tokenizer, config })).end,
    endOfText,
    'a template may refuse every conversation',
  );
});

it('the chat template receives a fixed date, regardless of the current day', () => {
  const dated = openTemplate({ chat_template: '{{ strftime_now("%Y-%m-%d") }}, {{ date_string }}' });
  assert.equal(dated([], true), '26 Jul 2024, 26 Jul 2024');
  assert.throws(() => openTemplate({ chat_template: '{% foo %}' }), /chat template .*parsed \(.*foo.*\); expected/);
});

it('the chat tokenizer encodes a special token inside a message as plain text', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyChat(folder);
  const [tokenizer, config] = [
    path.join(folder, 'llama/tokenizer.json'),
    path.join(folder, 'llama/tokenizer_config.json'),
  ];
  const { template, encodePart, decode, end } = await openChatTokenizer({ tokenizer, config });
  for (const content of ['a<|endoftext|>b', '<<|endoftext|><|endoftext|>', '<|endoftext|', 'é 🗼']) {
    const ids = encodePart(
      template(
        [
          { role: 'user', content },
          { role: 'assistant', content },
        ],
        false,
      ),
    );
    assert.deepEqual(ids, [...Buffer.from(`u:${content}a:${content}`), end]);
    assert.equal(decode(ids), `u:${content}a:${content}`);
  }
});
