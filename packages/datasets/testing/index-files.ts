// Indexes a dataset that a test describes by its files.

import path from 'node:path';
import type { TestContext } from 'node:test';
import { splitNames } from '@thaw/common/data/manifest.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { dataSpecOf } from '../data-spec.ts';
import { indexDataset } from '../index-dataset.ts';

export type DatasetFiles = Readonly<Record<string, string | Buffer>>;

/** `data` has further fields of `spec.data`. The source is the only file, or else the folder. */
export async function indexFiles(context: TestContext, task: TaskName, files: DatasetFiles, data: object = {}) {
  const folder = await temporaryFolder(context);
  await writeFiles(path.join(folder, 'data'), files);
  const [only, ...others] = Object.keys(files);
  const source = others.length === 0 ? `data/${only}` : 'data';
  const { spec } = parseJobFile(
    JSON.stringify({ task, model: 'hf:a/b', data: { source: `file:${source}`, ...data } }),
    'job',
  ).job;
  const indexed = await indexDataset(dataSpecOf(spec), {
    baseDirectory: folder,
    cacheDirectory: path.join(folder, 'cache'),
  });
  return { ...indexed, counts: splitNames.map((set) => indexed.manifest.sets[set].ids.length) };
}
