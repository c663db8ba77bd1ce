import assert from 'node:assert/strict';
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { concludeRun } from './conclude-run.ts';
import { servedRun, serveRun } from './served-link.ts';
import { nightly, once, runOf, writeRun } from './testing/some-runs.ts';

const log = { warn: () => assert.fail('nothing is to be warned of') };

it('a new run replaces the served model only if the run succeeded and scored better', async (context) => {
  const folder = await temporaryFolder(context);
  const link = path.join(folder, 'films');
  await writeRun(path.join(folder, runOf(1)));
  const out = await writeRun(path.join(folder, runOf(2)));
  const servedAfter = async (serving: object, { job = nightly.job, hasSucceeded = true } = {}) => {
    await writeFile(resultFiles(out).report, JSON.stringify({ serving }));
    await concludeRun(out, { job, hasSucceeded, log });
    return servedRun(link);
  };
  assert.equal(await servedAfter({ isServed: true }), runOf(2), 'the first one is compared with none');
  await serveRun(link, runOf(1));
  const better = { isServed: true, before: { run: runOf(1) } };
  assert.equal(await servedAfter({ ...better, isServed: false }), runOf(1));
  assert.equal(await servedAfter({ isServed: true }), runOf(1));
  assert.equal(await servedAfter({ isServed: true, before: { run: runOf(9) } }), runOf(1));
  assert.equal(await servedAfter(better, { hasSucceeded: false }), runOf(1));
  assert.equal(await servedAfter(better, { job: once.job }), runOf(1));
  assert.equal(await servedAfter(better), runOf(2));
});

it("cleanup deletes a recurring job's old runs, but never a served or running one", async (context) => {
  const folder = await temporaryFolder(context);
  const at = (name: string): string => path.join(folder, name);
  await Promise.all([
    ...[1, 2, 4, 6, 7, 8].map((day) => writeRun(at(runOf(day)))),
    writeRun(at(runOf(3)), nightly, process.pid),
    writeRun(at(runOf(5)), once),
    writeRun(at('beasts-300101-020000')),
    ...[runOf(9), `${runOf(10)}.removed`, `${runOf(11)}.archive`, 'beasts-300102-020000.removed'].map((name) =>
      mkdir(at(name)),
    ),
  ]);
  await rm(resultFiles(at(runOf(6))).jobMark);
  await serveRun(at('films'), runOf(2));
  await concludeRun(at(runOf(4)), { job: nightly.job, hasSucceeded: false, log });
  assert.deepEqual((await readdir(folder)).sort(), [
    ...['beasts-300101-020000', 'beasts-300102-020000.removed', 'films'],
    ...[2, 3, 4, 5, 7, 8, 9].map(runOf),
    `${runOf(11)}.archive`,
  ]);
});

it('cleanup keeps an old run whose label review the user has corrected', async (context) => {
  const folder = await temporaryFolder(context);
  const runs = await Promise.all([1, 2, 3, 4, 5].map((day) => writeRun(path.join(folder, runOf(day)))));
  await writeFile(resultFiles(runs[0] as string).labelReview, 'path,label\n');
  await concludeRun(runs[4] as string, { job: nightly.job, hasSucceeded: false, log });
  const left = await readdir(folder);
  assert.deepEqual([left.includes(runOf(1)), left.includes(runOf(2))], [true, false]);
});

it('concludeRun does nothing for a folder that is not named like a recurring run', async (context) => {
  const folder = await temporaryFolder(context);
  await concludeRun(await writeRun(path.join(folder, 'mine')), { job: nightly.job, hasSucceeded: true, log });
  assert.deepEqual(await readdir(folder), ['mine']);
});
