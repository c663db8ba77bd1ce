import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseJobFile } from '@thaw/job/parse.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { sweepFiles } from '@thaw/results/sweep-files.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../../test/support/fixtures/tiny-job.ts';
import { goldenFile } from '../../../test/support/golden.ts';
import { hasValidatedEpoch, outputFolder, resumeHint, shownPath, typedPath } from './paths.ts';

const golden = goldenFile(import.meta.url);

const jobWith = (spec: object) => parseJobFile(aTinyJob({ spec: spec as never }), 'job.yaml');

test("a run's output folder is taken from --out, or else output.uri, or else the job name", () => {
  const world = { cwd: '/home/a' };
  const named = jobWith({ output: { uri: 'file:results/x' } });
  assert.equal(outputFolder(world, named, 'other'), '/home/a/other');
  assert.equal(outputFolder(world, named), '/home/a/results/x');
  assert.equal(outputFolder(world, jobWith({ output: undefined })), '/home/a/out/tiny');
});

test('paths are shown relative inside the working directory, and absolute outside', () => {
  const world = { cwd: '/home/a' };
  assert.deepEqual(
    ['/home/a', '/home/a/out/x', '/home/a/1..9', '/home/b'].map((file) => shownPath(world, file)),
    ['.', 'out/x', '1..9', '/home/b'],
  );
  assert.equal(typedPath(world, '/home/a/my out'), "'my out'");
});

test('a file whose name starts with two dots is not mistaken for a path outside the working directory', () => {
  assert.deepEqual(
    ['/home/a/..out', '/home/a/..out/x', '/home', '/home/..b'].map((file) => shownPath({ cwd: '/home/a' }, file)),
    ['..out', '..out/x', '/home', '/home/..b'],
  );
});

test('the resume hint offers to export the best epoch (--finish) only if an epoch has been validated', async (context) => {
  const out = await temporaryFolder(context);
  const world = { cwd: out, command: 'thaw' };
  const { events } = resultFiles(out);
  const stored = (step: number): string => `{"kind":"snapshotStored","sequence":${step},"step":${step}}\n`;
  const said: string[] = [resumeHint(world, out)];
  for (const text of ['', stored(8) + stored(120), `${stored(9)}{"kind":"epochEvaluated"}\n`]) {
    await writeFiles('/', { [events]: text });
    said.push(resumeHint(world, out));
  }
  golden('resume hints', said);
  await writeFiles('/', { [sweepFiles(out).record]: '{}' });
  assert.equal(resumeHint(world, out), '`thaw run --resume .` resumes');
});

test('a run that reused a cached training stage counts as having a best epoch to export', async (context) => {
  const { events } = resultFiles(await temporaryFolder(context));
  assert.equal(hasValidatedEpoch(events), false);
  for (const kind of ['stageReused', 'stageContinued']) {
    await writeFiles('/', { [events]: `{"kind":"${kind}"}\n` });
    assert.equal(hasValidatedEpoch(events), true, kind);
  }
});
