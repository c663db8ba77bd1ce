import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeModel } from '../../test/support/fixtures/tiny-texts.ts';
import { eosTokenFor } from './eos-token.ts';

test('only language modeling splits files at an end-of-text token', async (context) => {
  const folder = await temporaryFolder(context);
  await writeModel(folder, {}, new Map());
  const files = { tokenizer: path.join(folder, 'tokenizer.json'), config: path.join(folder, 'tokenizer_config.json') };
  assert.equal(await eosTokenFor('languageModeling', files), '<|endoftext|>');
  assert.equal(await eosTokenFor('textClassification', files), undefined);
});
