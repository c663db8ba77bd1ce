import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { splitNames, timeRangeOf } from '@thaw/common/data/manifest.ts';
import { readManifest, writeManifest } from '@thaw/common/data/manifest-file.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { sampleKeys } from '@thaw/training/cache/sample-key.ts';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { indexDataset } from '../../index-dataset.ts';

const videos = Array.from({ length: 12 }, (_, i) => `${i}.mp4`);

test('all time ranges of a video are assigned to the same split', async (context) => {
  const folder = await temporaryFolder(context);
  const rows = videos.flatMap((name) => [`${name},run,0,1.5`, `${name},jump,1.5,4`]);
  await writeFiles(folder, Object.fromEntries(videos.map((name) => [name, `video ${name}`])));
  await writeFiles(folder, { 'list.csv': ['path,label,start,end', ...rows].join('\n') });
  const split = { kind: 'hash', train: 0.5, validation: 0.25, test: 0.25 } as const;
  const options = { baseDirectory: folder, cacheDirectory: path.join(folder, 'cache') };
  const { manifest: made, warnings } = await indexDataset(
    { source: 'file:list.csv', split, of: clipModality },
    options,
  );
  assert.deepEqual(warnings, []);
  const manifest = readManifest(writeManifest(made));
  const found = splitNames.flatMap((set) => {
    const columns = manifest.sets[set];
    return Array.from(columns.ids, (id, row) => ({
      set,
      id,
      path: columns.paths.at(row),
      ...timeRangeOf(columns, row),
    }));
  });
  assert.equal(found.length, 2 * videos.length);
  for (const { id, path: file, start, end } of found) assert.equal(id, `${file} ${start}-${end}`);
  assert.equal(new Set(found.map(({ set, path: file }) => `${set} ${file}`)).size, videos.length);
  const keyOf = sampleKeys({ manifest, data: { augment: [] }, seed: 0 });
  assert.notEqual(keyOf({ set: 'train', index: 0, view: 0 }), keyOf({ set: 'train', index: 1, view: 0 }));
});
