import assert from 'node:assert/strict';
import path from 'node:path';
import { it } from 'node:test';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { openChatTokenizer } from '@thaw/tasks/modalities/texts/tokenize.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { writeModel, writeTinyChat } from '../../../test/support/fixtures/tiny-texts.ts';
import type { JobState } from '../core/state/state.ts';
import { readCompletions } from './export-result.ts';

it("chat prompts and replies are decoded to text without the chat template's markup", async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyChat(folder);
  const [file, config] = ['tokenizer.json', 'tokenizer_config.json'].map((name) => path.join(folder, 'llama', name));
  const tokenizer = { tokenizer: file as string, config: config as string };
  const { template, encodePart, end = -1 } = await openChatTokenizer(tokenizer);
  const user = { role: 'user', content: 'Is it so?' };
  const system = 'Be kind, will you?';
  const told = { role: 'system', content: system };
  const prompts = [
    [told, user],
    [told, user, { role: 'assistant', content: 'yes' }, user],
  ].map((turns) => encodePart(template(turns, true)));
  const preprocessing = { tokens: 40, chat: { end, system } };
  const endless = Array.from({ length: preprocessing.tokens }, () => encodePart('a')[0] as number);
  const answer = [...encodePart('yes'), end, ...encodePart('more')];
  const state = {
    plan: { prompts: [...prompts, encodePart('a question without any template')] },
    baseline: { completions: [endless, [], [end, ...endless.slice(1)]] },
    test: { completions: [answer, answer, answer] },
  } as unknown as JobState;
  const { completions } = await readCompletions(state, {
    tokenizer,
    job: { task: 'chat', model: { preprocessing } },
  } as unknown as PreparedJob);
  const cut = `${'a'.repeat(40)} … (truncated after 40 tokens)`;
  assert.deepEqual(completions, [
    { prompt: 'Is it so?\n', before: cut, after: 'yes' },
    // The tokenizer has no line ends.
    { prompt: 'Is it so?a:yesu:Is it so?\n', before: '', after: 'yes' },
    { prompt: 'a question without any template\n', before: '', after: 'yes' },
  ]);
});

it('sample completions are omitted unless they exist for both the pretrained and the trained model', async () => {
  const prepared = { tokenizer: { tokenizer: 'tokenizer.json' } } as PreparedJob;
  for (const written of [{ baseline: { completions: [[]] }, test: {} }, { test: { completions: [[]] } }]) {
    const state = { plan: { prompts: [[1]] }, ...written } as unknown as JobState;
    assert.deepEqual(await readCompletions(state, prepared), {});
  }
});

it('a plain-text completion is decoded only up to the end-of-text token', async (context) => {
  const folder = await temporaryFolder(context);
  await writeModel(folder, {}, new Map());
  const tokenizer = {
    tokenizer: path.join(folder, 'tokenizer.json'),
    config: path.join(folder, 'tokenizer_config.json'),
  };
  const tokensOf = (text: string): number[] => [...Buffer.from(text)];
  const state = {
    plan: { prompts: [tokensOf('Once')] },
    baseline: { completions: [tokensOf('aaaa')] },
    test: { completions: [[...tokensOf('on'), 256, ...tokensOf('e')]] },
  } as unknown as JobState;
  const prepared = { tokenizer, job: { model: { preprocessing: { tokens: 4 } } } } as unknown as PreparedJob;
  assert.deepEqual(await readCompletions(state, prepared), {
    completions: [{ prompt: 'Once', before: 'aaaa', after: 'on' }],
  });
});
