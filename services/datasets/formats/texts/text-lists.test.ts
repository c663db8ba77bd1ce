import assert from 'node:assert/strict';
import { test } from 'node:test';
import { texts } from '@thaw/common/modalities/texts/texts.ts';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { listPlace } from '../../list-samples.ts';
import { textOf } from './text-lists.ts';

test('a list has one kind of line end, and is refused in a code page that the job does not name', async (context) => {
  const folder = await temporaryFolder(context);
  const file = `${folder}/a.txt`;
  await writeFiles(folder, { 'a.txt': Buffer.from('Käfer\r\nb\rc\n', 'latin1') });
  assert.equal(await textOf(file, { encoding: 'windows-1252' }), 'Käfer\nb\nc\n');
  const message = `${file}: found letters that are not UTF-8; expected UTF-8, or its code page as spec.data.encoding`;
  await assert.rejects(textOf(file), { code: 'DataInvalid', message });
});

test('the lists of a folder are sets where there are several, and each is called after one', async (context) => {
  const folder = await temporaryFolder(context);
  const setsWith = async (name: string) => {
    await writeFiles(folder, { [name]: JSON.stringify({ prompt: name, completion: 'Yes' }) });
    return (await listPlace(folder, 'data', { of: texts, labels: 'replies' })).samples.map(({ set }) => set);
  };
  assert.deepEqual(await setsWith('train-v1.jsonl'), [undefined]);
  assert.deepEqual(await setsWith('chat_dev.jsonl'), ['validation', 'train']);
  assert.deepEqual(await setsWith('more.jsonl'), [undefined, undefined, undefined]);
});
