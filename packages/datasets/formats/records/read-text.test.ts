import assert from 'node:assert/strict';
import { test } from 'node:test';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { listSamplesAt } from '../../list-samples.ts';
import { textOf } from './read-text.ts';

test('a non-UTF-8 file is rejected unless the job sets its encoding', async (context) => {
  const folder = await temporaryFolder(context);
  const file = `${folder}/a.txt`;
  await writeFiles(folder, { 'a.txt': Buffer.from('Käfer\r\nb\rc\n', 'latin1') });
  assert.equal(await textOf(file, { encoding: 'windows-1252' }), 'Käfer\nb\nc\n');
  const message = new RegExp(`^${file}: .*UTF-8.*spec.data.encoding`);
  await assert.rejects(textOf(file), { code: 'DataInvalid', message });
});

test('JSONL files named after splits define the splits', async (context) => {
  const folder = await temporaryFolder(context);
  const setsWith = async (name: string) => {
    await writeFiles(folder, { [name]: JSON.stringify({ prompt: name, completion: 'Yes' }) });
    return (await listSamplesAt(folder, 'data', { of: textModality, labels: 'replies' })).samples.map(({ set }) => set);
  };
  assert.deepEqual(await setsWith('train-v1.jsonl'), [undefined]);
  assert.deepEqual(await setsWith('chat_dev.jsonl'), ['validation', 'train']);
  assert.deepEqual(await setsWith('more.jsonl'), ['validation', 'train']);
  const reading = { of: textModality, labels: 'replies' } as const;
  assert.match((await listSamplesAt(folder, 'data', reading)).warnings.join(), /^not used: the file more\.jsonl;/);
});
