import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { openTrainedModel } from '@thaw/inference/model/open-trained-model.ts';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { readJobText } from './options.ts';
import { suggestSimilarFile } from './similar-file.ts';

test('a mistyped path gets a suggestion of the most similar existing file', async (context) => {
  const folder = await folderWith(context, { 'my-digits.yaml': '', 'cats.yaml': '' });
  const at = (name: string): string => path.join(folder, name);
  assert.equal(await suggestSimilarFile(at('my-digits.yml')), '; did you mean my-digits.yaml?');
  assert.equal(await suggestSimilarFile(at('birds.yaml')), '', 'another name is no slip');
  assert.equal(await suggestSimilarFile(at('none/cats.yaml')), '');
  await assert.rejects(readJobText(at('cast.yaml')), /expected a job file \(YAML\); did you mean cats\.yaml\?$/);
  await assert.rejects(openTrainedModel(at('my-digit.yaml')), /finished `thaw run`; did you mean my-digits\.yaml\?$/);
  await assert.rejects(readJobText(folder), /a folder; .*`thaw init FOLDER`/);
});
