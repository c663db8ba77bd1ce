import assert from 'node:assert/strict';
import { test } from 'node:test';
import { indexFiles } from '../../testing/index-files.ts';
import { csv, mediaFiles, range } from '../../testing/media-files.ts';

const paths = range(40).map((i) => `${i % 2 ? 'dog' : 'cat'}/${i}.jpg`);
const table = {
  ...mediaFiles(paths),
  'all.csv': csv(
    'file,kind',
    paths.map((file) => [file, file.slice(0, 3)]),
  ),
};

test("the data.columns option is rejected if the dataset's CSV file does not list the dataset's images", async (context) => {
  const files = { ...mediaFiles(paths), 'notes.csv': csv('shot,kind', [['x', 'a']]) };
  await assert.rejects(indexFiles(context, 'imageClassification', files, { columns: { label: 'kind' } }), {
    code: 'DataInvalid',
    message: /^spec\.data\.columns: .*notes\.csv/,
  });
});

test('the data.columns option causes a warning if the dataset has no table', async (context) => {
  const { warnings } = await indexFiles(context, 'imageClassification', mediaFiles(paths), {
    columns: { label: 'kind' },
  });
  assert.match(warnings.join('\n'), /^not used: data\.columns\.label\b/);
});

test('setting the data.columns.start option causes a warning in image classification', async (context) => {
  const { warnings } = await indexFiles(context, 'imageClassification', table, {
    columns: { label: 'kind', start: 'kind' },
  });
  assert.deepEqual(
    warnings.map((warning) => warning.match(/data\.columns\.\w+/g)),
    [['data.columns.start']],
  );
});

test('one column cannot be both the input and the label', async (context) => {
  await assert.rejects(
    indexFiles(context, 'imageClassification', table, { columns: { path: 'file', label: 'file' } }),
    {
      code: 'DataInvalid',
      message: /"file".*data\.columns/,
    },
  );
});
