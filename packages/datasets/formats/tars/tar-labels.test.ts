import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { type TarFiles, tarFile } from '../../../../test/support/fixtures/tar-file.ts';
import { folderWith } from '../../../../test/support/fixtures/temporary-folder.ts';
import { listSamplesAt } from '../../list-samples.ts';
import { assertMessages } from '../../testing/assert-messages.ts';
import { InputLedger } from '../accounting/input-ledger.ts';
import type { SampleReadOptions } from '../sample-format.ts';

/** Returns a function that lists one tar as "label" or "label split" per sample. */
async function tarWith(context: TestContext, files: TarFiles) {
  const folder = await folderWith(context, { '0.tar': tarFile(files) });
  return async (options: Partial<SampleReadOptions> = {}) => {
    const { samples, warnings } = await listSamplesAt(folder, 'spec.data.source', { of: imageModality, ...options });
    return { labels: samples.map(({ label, set }) => (set ? `${label} ${set}` : label)).join(), warnings };
  };
}

for (const [what, files, labels] of [
  [
    'a sample key in a tar may contain dots',
    { 'x/t.1.jpg': '', 'x/t.1.cls': 'a', 'x/t.2.cls': 'b', 'x/t.2.jpg': '' },
    'a,b',
  ],
  [
    'a sample key may start with another sample key',
    { 't.jpg': '', 't.cls': 'a', 't.5.jpg': '', 't.5.cls': 'b' },
    'a,b',
  ],
  ["a label's name may include the sample's extension", { 't.jpg': '', 't.jpg.json': '{"label": "a", "w": NaN}' }, 'a'],
  ['numbered files in class folders are samples', { 'a/a.1.jpg': '', 'a/a.2.jpg': '' }, 'a,a'],
  ['a single tar may contain split folders', { 'train/a/1.jpg': '', 'dev/a/2.jpg': '' }, 'a train,a validation'],
] as const)
  test(what, async (context) => assert.deepEqual(await (await tarWith(context, files))(), { labels, warnings: [] }));

test('tar members with several dots in their names, such as t.1.jpg and t.1.cls, form one labeled sample', async (context) => {
  const list = await tarWith(context, { 'x/t.1.jpg': '', 'x/t.1.cls': 'a' });
  assert.equal((await list()).labels, 'a');
  await assert.rejects(list({ columns: { label: 'kind' } }), /found no labels/);
});

test('image captions in a tar shard are not used as class labels', async (context) => {
  const files = (field: string) =>
    Object.fromEntries(
      [...'ababab'].flatMap((label, i) => {
        const caption = `a photo ${i}`;
        return [
          [`${i}.jpg`, ''],
          [`${i}.txt`, caption],
          [`${i}.json`, JSON.stringify({ [field]: label, caption, status: 'success' })],
        ];
      }),
    );
  const list = await tarWith(context, files('label'));
  assert.deepEqual(await list(), { labels: 'a,b,a,b,a,b', warnings: [] });
  await assert.rejects((await tarWith(context, files('kind')))(), /found captions instead of labels/);
});

test('data.ignore excludes tar members by extension or by folder', async (context) => {
  const list = await tarWith(context, { '1.jpg': '', '1.cls': '0', '1.json': '{"label": "a"}', 'old/2.jpg': '' });
  assertMessages((await list()).warnings, [/the field "json\.label"/]);
  assert.deepEqual(await list({ ledger: new InputLedger({ ignore: ['.cls', 'old'] }) }), { labels: 'a', warnings: [] });
});
