import assert from 'node:assert/strict';
import { test } from 'node:test';
import { imageModality } from '@thaw/common/modalities/images/images.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { indexDataset } from '../index-dataset.ts';
import { SampleList } from '../sample-list.ts';
import { smallBucket } from './testing/small-bucket.ts';
import { withoutMissing } from './without-missing.ts';

test('a table in a bucket keeps the names of its labels, and its form, when a file is missing', async (context) => {
  const files = Array.from({ length: 10 }, (_, i) => `${i}.png`);
  const listOf = (names: readonly string[]) =>
    names.map((path) => JSON.stringify({ path, label: ['run', 'jump'] })).join('\n');
  const lists = { 'whole.jsonl': listOf(files), 'gap.jsonl': listOf([...files, 'gone.png']) };
  const endpoint = await smallBucket(context, { ...lists, ...Object.fromEntries(files.map((file) => [file, file])) });
  const options = { baseDirectory: '/', cacheDirectory: await temporaryFolder(context), s3: { endpoint } };
  const split = { kind: 'hash', train: 0.6, validation: 0.2, test: 0.2 } as const;
  const indexed = (name: string) =>
    indexDataset({ source: `s3://data/${name}`, split, of: imageModality, labels: 'tags', missingMax: 0.1 }, options);
  const [whole, gap] = [await indexed('whole.jsonl'), await indexed('gap.jsonl')];
  assert.deepEqual([gap.missing, gap.manifest.classes, gap.labelForm], [['gone.png'], ['jump', 'run'], 'doccano']);
  assert.deepEqual(gap.manifest, whole.manifest);
});

test('a table without its missing files keeps its column of groups, and the rows that lack a value', () => {
  const listed = new SampleList(
    '/',
    ['gone', 'here'].map((id) => ({ id, file: `/${id}`, label: 'cat' })),
  );
  listed.groupColumn = 'farm';
  listed.lacking.push({ id: 'bare', column: 'label' });
  const { ids, missing, groupColumn, lacking } = withoutMissing(listed, {
    root: '/',
    isThere: (file) => file === '/here',
  });
  assert.deepEqual([[...ids], missing, groupColumn, lacking], [['here'], ['gone'], 'farm', listed.lacking]);
});
