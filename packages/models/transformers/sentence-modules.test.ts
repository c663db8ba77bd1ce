import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { smallHub } from '@thaw/fetching/hub/testing/small-hub.ts';
import { folderWith, temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { sentenceModules } from './sentence-modules.ts';

const modules = (...steps: string[]): object[] =>
  steps.map((step, i) => ({ type: `sentence_transformers.models.${step}`, path: i === 0 ? '' : `${i}_${step}` }));
const usual = {
  'modules.json': modules('Transformer', 'Pooling', 'Normalize'),
  '1_Pooling/config.json': { pooling_mode_cls_token: true, pooling_mode_mean_tokens: false },
  'sentence_bert_config.json': { max_seq_length: 256, do_lower_case: true },
};
const ofUsual = { pooling: 'first', isNormalised: true, texts: 'lowered', tokensMax: 256 };

function asFiles(values: object): Record<string, Buffer> {
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, Buffer.from(JSON.stringify(value))]));
}

async function stepsOf(context: TestContext, values: object) {
  const folder = await folderWith(context, asFiles(values));
  return sentenceModules('file:.', { baseDirectory: folder, cacheDirectory: folder });
}

it('pooling settings are read from both old and new sentence-transformers configs', async (context) => {
  assert.deepEqual(await stepsOf(context, usual), ofUsual);
  const later = {
    'modules.json': modules('Transformer', 'Pooling'),
    '1_Pooling/config.json': { pooling_mode: 'lasttoken' },
    'tokenizer_config.json': { model_max_length: 128 },
    'sentence_bert_config.json': { processing_kwargs: {}, modality_config: { text: { method: 'forward' } } },
    'config_sentence_transformers.json': { truncate_dim: null },
  };
  assert.deepEqual(await stepsOf(context, later), {
    pooling: 'last',
    isNormalised: false,
    texts: 'trimmed',
    tokensMax: 128,
  });
  const plainDecoder = { 'config.json': { architectures: ['LlamaForCausalLM'] } };
  assert.deepEqual(await stepsOf(context, plainDecoder), { pooling: 'mean', isNormalised: false, texts: 'trimmed' });
});

it('each pooling mode is recognized in both the pooling_mode and the pooling_mode_* notation', async (context) => {
  const prompts = {
    'config_sentence_transformers.json': { default_prompt_name: 'q', prompts: { q: '', other: null } },
  };
  for (const [config, pooling] of [
    [{ pooling_mode: 'mean' }, 'mean'],
    [{ pooling_mode_mean_tokens: true }, 'mean'],
    [{ pooling_mode: ['max'] }, 'max'],
    [{ pooling_mode_max_tokens: true }, 'max'],
    [{ pooling_mode_lasttoken: true, include_prompt: true }, 'last'],
    [{ pooling_mode: 'cls' }, 'first'],
  ] as const) {
    assert.equal((await stepsOf(context, { ...usual, ...prompts, '1_Pooling/config.json': config })).pooling, pooling);
  }
});

it('the pooling config of a sentence-transformers model is downloaded from the Hub', async (context) => {
  const hub = await smallHub(asFiles(usual));
  context.after(hub.close);
  const cacheDirectory = await temporaryFolder(context);
  const options = { baseDirectory: '.', cacheDirectory, hub: { endpoint: hub.endpoint } };
  assert.deepEqual(await sentenceModules('hf:owner/net', options), ofUsual);
});

it('a sentence-transformers model is rejected if Thaw cannot reproduce its modules or settings', async (context) => {
  const cases = [
    [{ 'modules.json': modules('Transformer', 'Pooling', 'Dense') }, /modules\.json: .*Transformer, Pooling, Dense/],
    [{ '1_Pooling/config.json': { pooling_mode: ['mean', 'max'] } }, /found the pooling "mean and max"/],
    [{ 'config_sentence_transformers.json': { default_prompt_name: 'q', prompts: { q: 'Q: ' } } }, /prompt "q"/],
    [{ 'config_sentence_transformers.json': { truncate_dim: 128 } }, /truncate_dim: 128/],
    [{ 'sentence_bert_config.json': { processing_kwargs: { text: { max_length: 9 } } } }, /processing_kwargs/],
    [{ 'sentence_bert_config.json': { modality_config: { text: {}, message: {} } } }, /modality_config\.message/],
    [{ 'modules.json': [{ type: 'Pooling', path: '../elsewhere' }] }, /modules\.json: 0\.path: /],
  ] as const;
  for (const [changes, message] of cases) await assert.rejects(stepsOf(context, { ...usual, ...changes }), { message });
});
