// A two-stage job on images with a wrong label in each split, whose user corrects the review table and trains on it.

import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { reportIn } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { tinyClasses } from '../support/fixtures/tiny-images.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { ownCache } from '../support/own-cache.ts';
import { thawOutput } from '../support/thaw-process.ts';

it('the report finds the wrong labels, and the corrected table trains and survives --overwrite', async (context) => {
  const folder = await temporaryFolder(context);
  const read = (name: string) => readFile(path.join(folder, name), 'utf8');
  const env = { THAW_CACHE: await ownCache(path.join(folder, 'cache')) };
  const run = (...args: string[]) => thawOutput(['run', 'job.yaml', ...args], { cwd: folder, env });
  await writeTinyJob(folder, { changes: { spec: { data: { source: 'file:labels.csv', split: undefined } } } });
  const wrong = ['images/circle/003.png', 'images/square/031.png', 'images/stripes/038.png'];
  const rows = tinyClasses.flatMap((name, label) =>
    Array.from({ length: 40 }, (_, i) => {
      const file = `images/${name}/${String(i).padStart(3, '0')}.png`;
      return [
        file,
        tinyClasses[(label + Number(wrong.includes(file))) % 3],
        i < 30 ? 'train' : i < 35 ? 'validation' : 'test',
      ];
    }),
  );
  await writeFile(path.join(folder, 'labels.csv'), ['path,label,split', ...rows].join('\n'));

  await run('--trainers', '2', '--out', 'out');
  const { listed = [] } = (await reportIn(folder, 'out')).labelReview ?? {};
  assert.deepEqual(
    listed
      .slice(0, 3)
      .map(({ id, split, suggestion }) => [id, split, suggestion])
      .sort(),
    [
      [wrong[0], 'train', 'circle'],
      [wrong[1], 'validation', 'square'],
      [wrong[2], 'test', 'stripes'],
    ],
  );
  assert.match(await read('out/report.html'), /<img [^>]*alt="validation image images\/square\/031\.png"/);
  assert.doesNotMatch(await read('out/README.md'), /label-review|\d{3}\.png/);
  assert.ok(!(await readdir(path.join(folder, 'out/model'))).includes('label-review.csv'));

  const table = await read('out/label-review.csv');
  await run('--trainers', '1', '--out', 'cached');
  assert.ok((await reportIn(folder, 'cached')).stages.every(({ reused }) => reused));
  assert.equal(await read('cached/label-review.csv'), table);

  const corrected = table
    .split('\n')
    .map((line, i) => (i >= 1 && i <= 3 ? line.replace(/,"\w+",("\w+")/, ',$1,$1') : line))
    .join('\n');
  await writeFile(path.join(folder, 'out/label-review.csv'), corrected);
  await run('--set', 'data.source=file:out/label-review.csv', '--out', 'out', '--overwrite');
  const { warnings, samples, labelReview } = await reportIn(folder, 'out');
  assert.deepEqual([warnings, samples], [undefined, { train: 90, validation: 15, test: 15 }]);
  assert.deepEqual([labelReview?.table, labelReview?.scored], ['label-review-2.csv', samples]);
  assert.ok(labelReview?.listed.every(({ id }) => !wrong.includes(id)));
  assert.equal(await read('out/label-review.csv'), corrected);
});
