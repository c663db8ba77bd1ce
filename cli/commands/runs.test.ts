import assert from 'node:assert/strict';
import { readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { aPreparedJob } from '@thaw/coordinator/testing/a-prepared-job.ts';
import { aStage } from '@thaw/coordinator/testing/builders.ts';
import { writeSavedJob } from '@thaw/plan/save-job.ts';
import { writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { aTrial, storeSweep } from '../sweep/testing/stored-sweep.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { runsCommand } from './runs.ts';

const prepared = aPreparedJob({ stages: [aStage()] });

interface Changes {
  readonly seed?: number;
  readonly state?: string;
  readonly metric?: string;
  readonly dataDigest?: string;
  readonly leaked?: number;
  /** The test metrics. Absent for an unfinished run. */
  readonly accuracy?: number;
}

/** Writes the files of an output folder that `thaw runs` reads. */
async function writeRun(out: string, changes: Changes) {
  const { seed = 1, state = 'Succeeded', metric = 'accuracy', accuracy, dataDigest = 'same', leaked } = changes;
  const { job, jobDigest } = prepared;
  const changed = { ...job, train: { ...job.train, seed }, output: { ...job.output, metric } };
  const mark = { uid: path.basename(out), name: path.basename(out), jobDigest, pid: null, state };
  await writeJobMarker(out, mark);
  await writeSavedJob(
    out,
    { jobText: '', fileName: 'job.yaml', baseDir: '/' },
    { ...prepared, manifest: { ...prepared.manifest, digest: dataDigest }, job: changed as never },
  );
  if (accuracy === undefined) return;
  const test = { loss: 0.5, accuracy, count: 4, badSamples: 0, worstMistakes: [], leaked };
  await writeFiles('/', { [resultFiles(out).report]: JSON.stringify({ test, seconds: { total: 60 } }) });
}

async function worldWith(context: TestContext, runs: Readonly<Record<string, Changes>>) {
  const folder = await temporaryFolder(context);
  for (const [name, changes] of Object.entries(runs)) {
    await writeRun(path.join(folder, 'out', name), changes);
    // Files are dated by the system's tick of up to 10 ms: without a pause two runs may begin at the same time.
    await delay(15);
  }
  const world = capturedWorld({ cwd: folder, cacheDirectory: folder });
  const run = (...args: readonly string[]) => runsCommand(world).exitOverride().parseAsync(args, { from: 'user' });
  return { folder, world, run };
}

test('thaw runs lists runs newest first, with the settings in which they differ', async (context) => {
  const { folder, world, run } = await worldWith(context, {
    first: { accuracy: 0.75 },
    second: { seed: 2, state: 'Running' },
  });
  await writeFiles(folder, { 'out/notes.txt': '', 'out/other/a.txt': '', 'out/torn/.thaw/job.json': '{"version":' });
  await run('--json');
  const listed = JSON.parse(world.stdoutText()) as Record<string, unknown>[];
  assert.deepEqual(
    listed.map(({ name, state, settings, trials }) => [name, state, settings, trials]),
    [
      // Its PID no longer exists, so it was killed without recording an outcome.
      ['second', 'Stopped', { 'train.seed': 2 }, null],
      ['first', 'Succeeded', { 'train.seed': 1 }, null],
    ],
  );
  const { birthtimeMs } = await stat(resultFiles(path.join(folder, 'out/first')).givenJob);
  assert.equal(listed[1]?.begunAt, new Date(birthtimeMs).toISOString());
  const tests = listed.map(({ test: measured }) => measured as { readonly accuracy: number } | null);
  assert.deepEqual(
    tests.map((measured) => measured?.accuracy),
    [undefined, 0.75],
  );
  assert.match(world.stderrText(), /^warning: \S*torn: \S/);
});

test('thaw runs prints "no runs found" for a folder without runs, and fails for a missing folder', async (context) => {
  const { folder, world, run } = await worldWith(context, {});
  await writeFiles(folder, { 'out/notes.txt': '' });
  await run();
  assert.equal(world.stdoutText(), 'no runs found\n');
  await assert.rejects(run('elsewhere'), { code: 'SourceNotFound' });
});

test('thaw runs compare writes an HTML page for runs that share a metric', async (context) => {
  const runs = { a: { accuracy: 0.75 }, b: { seed: 2, accuracy: 0.5 }, c: { metric: 'loss' } };
  const { folder, world, run } = await worldWith(context, runs);
  await run('compare', 'out/a', 'out/b', '-o', 'page.html');
  assert.equal(world.stdoutText(), 'page.html\n');
  const page = await readFile(path.join(folder, 'page.html'), 'utf8');
  assert.match(page, /<title>a, b: 2 runs compared<\/title>.*Compared by accuracy/s);
  await assert.rejects(run('compare', 'out/a', 'out/c'), {
    code: 'DataInvalid',
    message: /^c .*loss, .* a .*accuracy; .*output\.metric$/,
  });
  await assert.rejects(run('compare', 'out/none'), { code: 'OutputConflict' });
});

test('thaw runs compare does not rank runs on different data', async (context) => {
  const { folder, run } = await worldWith(context, { a: { accuracy: 0.75 }, b: { seed: 2, dataDigest: 'other' } });
  await run('compare', 'out/a', 'out/b');
  const page = await readFile(path.join(folder, 'runs.html'), 'utf8');
  assert.match(page, /different validation samples/);
  assert.doesNotMatch(page, /id="(best|settings)"|best first/);
});

test('thaw runs labels the score of an official split that leaks', async (context) => {
  const { world, run } = await worldWith(context, { a: { accuracy: 0.75, leaked: 3 } });
  await run();
  assert.match(world.stdoutText(), /75\.0 % \(leaky/);
});

test('thaw runs lists runs by folder name, and suggests thaw runs compare', async (context) => {
  const { world, run } = await worldWith(context, { first: { accuracy: 0.75 } });
  await run();
  assert.match(world.stdoutText(), /first .* 75\.0 %.*\n1 run; `thaw runs compare A B` .*\n$/s);
});

test("thaw runs compare compares a sweep's trials if the sweep is the only argument", async (context) => {
  const { folder, run } = await worldWith(context, {});
  await storeSweep(folder, { trials: [aTrial(1, 0.5), aTrial(2, 0.75)] });
  await run('compare', 'out/rates');
  assert.match(await readFile(path.join(folder, 'runs.html'), 'utf8'), /2 trials in .*, ranked by accuracy/);
  await assert.rejects(run('compare', 'out/rates', 'out/none'), { code: 'OutputConflict' });
});

for (const [isTTY, width] of [
  [true, 70],
  [false, 80],
] as const) {
  test(`thaw runs fits its table into ${width} columns for ${isTTY ? 'a terminal of 70' : 'a pipe'}`, async (context) => {
    const { world, run } = await worldWith(context, { ['a'.repeat(80)]: { accuracy: 0.75 } });
    Object.assign(world.stdout, { isTTY, columns: 70 });
    await run();
    assert.equal(world.stdoutText().indexOf('\n'), width);
  });
}
