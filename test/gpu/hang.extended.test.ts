// GPUs that complete no work, with shortened time limits.

import assert from 'node:assert/strict';
import { copyFile, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { eventsOf, killAll, runThaw, startThaw, thawOutput, until } from '../support/thaw-process.ts';
import { aCompiledJob } from './compiled/defects.ts';
import { nullGpu } from './null-gpu.ts';
import { runArgs } from './train-workload.ts';
import { taskWorkload, writeWorkload } from './workloads.ts';

const hang = { NULL_GPU_FAULT: 'hang', NULL_GPU_FAULT_FILE: '/dev/null', THAW_TEST_HANG_SECONDS: '10' };

test('a compiled job fails if its only GPU hangs from the start', async (context) => {
  const { status, said, stdout } = await runThaw(runArgs, await aCompiledJob(context, hang));
  const failure = eventsOf(stdout).find(({ kind }) => kind === 'jobFailed');
  assert.deepEqual([status, failure?.code], [1, 'TrainerHung'], said);
  assert.match(String(failure?.message), /hung in the compilation check: the GPU/);
});

test('a compiled job completes in its fastest mode if one of three GPUs hangs from the start', async (context) => {
  const firstGpu = { NULL_GPU_COUNT: '3', NULL_GPU_FAULT_DEVICE: 'GPU-00000000-0000-0000-0000-000000000000' };
  const job = await aCompiledJob(context, { ...hang, ...firstGpu });
  const { status, said, stdout } = await runThaw([...runArgs, '--trainers', '3'], job);
  assert.equal(status, 0, said);
  const events = eventsOf(stdout);
  const lost = events.filter(({ kind }) => kind === 'trainerLost');
  assert.equal(events.find(({ kind }) => kind === 'compileChecked')?.mode, 'fusedAttention');
  assert.deepEqual([...new Set(lost.map(({ trainer }) => trainer))], ['trainer-0']);
  assert.match(String(lost[0]?.reason), /^TrainerHung/);
});

test('thaw predict fails if its GPU hangs in the middle, and a second run computes only the rest', async (context) => {
  const cwd = await temporaryFolder(context);
  const workload = taskWorkload('imageClassification');
  await writeWorkload(cwd, { ...workload, stages: workload.stages?.slice(0, 1) ?? [] });
  await thawOutput([...runArgs, '--gpus', '0'], { cwd });
  const image = (await readdir(path.join(cwd, 'images'), { recursive: true })).find((name) => path.extname(name)) ?? '';
  const total = 1500;
  await mkdir(path.join(cwd, 'new'));
  for (let i = 0; i < total; i++)
    await copyFile(path.join(cwd, 'images', image), path.join(cwd, 'new', `${i}${path.extname(image)}`));
  const [fault, args] = [path.join(cwd, 'fault'), ['predict', 'out', 'new', '--csv', 'new.csv', '--json']];
  const aMachine = async () => ({ cwd, ...(await nullGpu(cwd, { ...hang, NULL_GPU_FAULT_FILE: fault })) });
  const downloadsOn = async ({ calls }: Awaited<ReturnType<typeof aMachine>>) =>
    (await calls()).flat().filter(({ name }) => name === 'download').length;

  const [first, second] = [await aMachine(), await aMachine()];
  const thaw = await startThaw(args, first);
  context.after(() => killAll(thaw));
  await until(thaw, () => thaw.stdout().split('\n').length > total / 2 || undefined);
  await writeFile(fault, '');
  const { status, stderr } = await thaw.ended;
  assert.equal(status, 1, stderr);
  assert.match(stderr, /\[EngineUnavailable\] the inference process hung: the GPU has not responded/);

  await rm(fault);
  await thawOutput(args, second);
  assert.equal((await readFile(path.join(cwd, 'new.csv'), 'utf8')).trim().split('\n').length, 1 + total);
  const [before, after] = [await downloadsOn(first), await downloadsOn(second)];
  assert.ok(after > 0 && after <= before, `${before} blocks before the hang, ${after} after it`);
});
