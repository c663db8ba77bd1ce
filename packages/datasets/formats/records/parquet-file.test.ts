import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { folderWith } from '../../../../test/support/fixtures/temporary-folder.ts';
import { readParquet } from './parquet-file.ts';

/** Files of one row that pyarrow wrote, in base64. */
const written = new URL('parquet-file.golden.json', import.meta.url);

for (const [name, title, record] of [
  ['lz4', 'an LZ4 file may have a column of nulls', { path: 'a.mp4', note: null }],
  ['times', 'durations and times of day are read as seconds', { ns: 1.5, ms: 1.5, s: 2, t: 1.5, n: 1500 }],
  ['struct', 'a numeric field named bytes is not an embedded file', { file: { bytes: 1234, codec: 'h264' } }],
  ['nulls', 'a file column whose bytes are all null gives its paths', { video: 'a.mp4' }],
] as const) {
  test(title, async (context) => {
    const files = JSON.parse(await readFile(written, 'utf8'));
    const folder = await folderWith(context, { 'a.parquet': Buffer.from(files[name], 'base64') });
    assert.deepEqual((await readParquet(path.join(folder, 'a.parquet'))).records, [record]);
  });
}
