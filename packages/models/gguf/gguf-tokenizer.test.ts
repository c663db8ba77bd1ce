import assert from 'node:assert/strict';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import {
  type SyntheticDecoder,
  syntheticDecoders,
  writeSyntheticDecoder,
} from '../../../test/support/fixtures/synthetic-decoders.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { ggufTokenizer } from './gguf-tokenizer.ts';

/** Returns the metadata of a synthetic tokenizer. In chat, `<over>` and `<turn>` are stop tokens too. */
async function settingsOf(context: TestContext, made: SyntheticDecoder) {
  const folder = await temporaryFolder(context);
  await writeSyntheticDecoder(folder, made);
  const inFolder = (name: string): string => path.join(folder, 'made', name);
  const files = { tokenizer: inFolder('tokenizer.json'), config: inFolder('tokenizer_config.json') };
  const plain = await ggufTokenizer(files, 352, undefined);
  const names: string[] = Object(plain.settings['tokenizer.ggml.tokens']).texts;
  const chat = { end: names.indexOf('<over>'), otherEnds: [names.indexOf('<turn>')], system: 'Be short.' };
  const { settings, ...facts } = made.template ? await ggufTokenizer(files, 352, chat) : plain;
  return {
    ...facts,
    names,
    settings,
    switches: ['bos_token', 'eos_token', 'space_prefix'].filter((name) => settings[`tokenizer.ggml.add_${name}`]),
    token: (role: string) => names[Object(settings[`tokenizer.ggml.${role}_token_id`]).whole],
  };
}

for (const [name, switches, begin, why] of [
  ['GPT-2', [], '', 'adds nothing'],
  ['Llama for texts', ['bos_token', 'space_prefix'], '<s>', 'adds BOS and a prefix space'],
  ['Mistral', ['bos_token'], '<s>', 'adds BOS to a conversation, without a prefix space'],
  ['Llama 2', ['space_prefix'], '', 'omits a BOS that its template does not render'],
] as const) {
  it(`GGUF metadata records that the tokenizer of ${name} ${why}`, async (context) => {
    const found = await settingsOf(context, syntheticDecoders[name]);
    assert.deepEqual([found.switches, found.begin, found.token('bos')], [switches, begin, '<s>']);
    assert.equal('tokenizer.chat_template' in found.settings, 'template' in syntheticDecoders[name]);
  });
}

it('GGUF metadata lists all stop tokens, EOS first, and includes the chat template', async (context) => {
  const { token, ends, names, settings, system } = await settingsOf(context, syntheticDecoders.Qwen2);
  assert.deepEqual(ends, ['</s>', '<over>', '<turn>']);
  assert.deepEqual(['eos', 'eot', 'eom', 'unknown'].map(token), [...ends, '<unk>']);
  assert.deepEqual(settings['tokenizer.ggml.eos_token_ids'], { wholes: ends.map((end) => names.indexOf(end)) });
  assert.equal('tokenizer.ggml.padding_token_id' in settings, false);
  assert.deepEqual([settings['tokenizer.chat_template'], system], [syntheticDecoders.Qwen2.template, 'Be short.']);
});
