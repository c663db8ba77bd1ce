import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { aPreparedJob } from '@thaw/coordinator/testing/a-prepared-job.ts';
import { aStage } from '@thaw/coordinator/testing/builders.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { writeSavedJob } from '@thaw/plan/save-job.ts';
import { parse } from 'yaml';
import { folderWith, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { chosenJob, hasExplicitReplicas, jobFileFor } from './job-to-run.ts';
import type { RunOptions } from './run-options.ts';

async function worldWith(context: TestContext, files: Readonly<Record<string, string>>) {
  const cwd = await folderWith(context, files);
  return capturedWorld({ cwd, cacheDirectory: cwd });
}

it('thaw run generates a job file for a JSONL dataset, and reuses that file on later calls', async (context) => {
  const lines = Array.from({ length: 20 }, (_, i) => JSON.stringify({ prompt: `Who is ${i}?`, completion: 'Ada.' }));
  const world = await worldWith(context, { 'talks.jsonl': lines.join('\n') });
  for (const given of ['talks.jsonl', 'talks.jsonl', 'talks.yaml'])
    assert.equal(await jobFileFor(world, given), 'talks.yaml');
  assert.match(world.stderrText(), /: chat with .*\nwrote talks\.yaml, .*\nfound talks\.yaml, .*\n$/);
  const text = await readFile(path.join(world.cwd, 'talks.yaml'), 'utf8');
  const { train } = parse(text.replaceAll(/# (?=\s*(train|schedule|seed):)/g, ''));
  assert.deepEqual([train.schedule, train.seed], [{ preset: 'full', epochs: 5 }, 1]);
  assert.equal(
    hasExplicitReplicas((await chosenJob(world, 'talks.yaml', { set: [] } as unknown as RunOptions)).parsed),
    false,
  );
});

it('thaw run --resume restores the --set overrides of the original run', async (context) => {
  const world = await worldWith(context, { 'out/events.jsonl': '{"kind":"epochTrained"}\n' });
  const given = { jobText: aTinyJob(), fileName: 'job.yaml', baseDir: '/', set: ['train.seed=2'] };
  await writeSavedJob(path.join(world.cwd, 'out'), given, aPreparedJob({ stages: [aStage()] }));
  const resumed = async (finish: boolean) =>
    (await chosenJob(world, null, { resume: 'out', finish, set: [] } as unknown as RunOptions)).parsed;
  const parsed = await resumed(false);
  assert.deepEqual([parsed.job.spec.train.seed, hasExplicitReplicas(parsed)], [2, true]);
  await assert.rejects(resumed(true), { code: 'OutputConflict', message: /^out: no epoch .*--finish/ });
  await writeFiles(world.cwd, { 'out/events.jsonl': '{"kind":"epochEvaluated"}\n' });
  assert.deepEqual((await resumed(true)).job, parsed.job);
});

it('the CLI does not mistake the default trainer count for an explicit setting in the job file', () => {
  const text = aTinyJob({ spec: { trainers: { replicas: undefined } } });
  assert.equal(hasExplicitReplicas(parseJobFile(text, 'job.yaml')), false);
});
