import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeModel } from '../../test/support/fixtures/tiny-texts.ts';
import { eosTokenFor } from './eos-token.ts';

test("the tokenizer's end-of-text token is used for language modeling, but not for text classification", async (context) => {
  const folder = await temporaryFolder(context);
  await writeModel(folder, {}, new Map());
  const files = { tokenizer: path.join(folder, 'tokenizer.json'), config: path.join(folder, 'tokenizer_config.json') };
  assert.equal(await eosTokenFor('languageModeling', files), '<|endoftext|>');
  assert.equal(await eosTokenFor('textClassification', files), undefined);
});
