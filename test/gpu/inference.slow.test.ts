// Runs the inference commands under the null driver, on tiny models that were trained on the CPU.

import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { featureFolder } from '@thaw/common/features/pack-store.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { type Ended, eventsOf, killAll, runThaw, startThaw, thawOutput, until } from '../support/thaw-process.ts';
import { type NullGpu, nullGpu } from './null-gpu.ts';
import { runArgs } from './train-workload.ts';
import { taskWorkload, writeWorkload } from './workloads.ts';

/** Returns a folder with the task's data and, in `out`, its model. */
async function trained(context: TestContext, task: TaskName): Promise<string> {
  const cwd = await temporaryFolder(context);
  const workload = taskWorkload(task);
  await writeWorkload(cwd, { ...workload, stages: workload.stages?.slice(0, 1) ?? [] });
  await thawOutput([...runArgs, '--gpus', '0'], { cwd });
  return cwd;
}

async function assertUsedDriver(machine: NullGpu, { status, said }: Ended): Promise<void> {
  assert.equal(status, 0, said);
  const { problems, counters } = await machine.observed();
  assert.deepEqual(problems, []);
  assert.ok(counters.launch, 'no kernel was launched');
  assert.equal((await machine.calls()).length, 1, 'one process uses the device');
}

async function runOnDriver(cwd: string, ...args: readonly string[]) {
  const machine = { cwd, ...(await nullGpu(cwd)) };
  const ended = await runThaw(args, machine);
  await assertUsedDriver(machine, ended);
  return { ...ended, machine };
}

test('the inference commands run an image classifier on the GPU', async (context) => {
  const cwd = await trained(context, 'imageClassification');
  const images = (await readdir(path.join(cwd, 'images'), { recursive: true })).filter((name) => path.extname(name));

  await context.test('thaw predict uses the GPU by default, and names the GPU on stderr', async () => {
    const { stdout, stderr } = await runOnDriver(cwd, 'predict', 'out', 'images', '--json');
    assert.equal(eventsOf(stdout).length, images.length);
    assert.equal(stderr.match(/Null GPU/g)?.length, 1);
  });

  await context.test('thaw evaluate --gpus 1 evaluates every sample', async () => {
    const { stdout } = await runOnDriver(cwd, 'evaluate', 'out', 'images', '--include-seen', '--json', '--gpus', '1');
    assert.equal(JSON.parse(stdout).count, images.length);
  });

  await context.test('thaw embed caches GPU embeddings separately from CPU embeddings', async () => {
    const { machine } = await runOnDriver(cwd, 'embed', 'out', 'images', '--out', 'gpu.npy');
    await thawOutput(['embed', 'out', 'images', '--out', 'cpu.npy', '--gpus', '0'], machine);
    assert.notDeepEqual(await readFile(path.join(cwd, 'cpu.npy')), await readFile(path.join(cwd, 'gpu.npy')));
    assert.equal((await readdir(path.join(machine.env.THAW_CACHE as string, featureFolder))).length, 2);
  });

  await context.test('thaw serve starts one GPU worker process and answers a prediction request', async (serving) => {
    const machine = { cwd, ...(await nullGpu(cwd)) };
    const thaw = await startThaw(['serve', 'out', '--listen', '127.0.0.1:0', '--json'], machine);
    serving.after(() => killAll(thaw));
    const { url } = await until(thaw, () => eventsOf(thaw.stdout())[0]);
    const body = await readFile(path.join(cwd, 'images', images[0] as string));
    const headers = { 'content-type': 'application/octet-stream' };
    const response = await fetch(`${url}predict`, { method: 'POST', body, headers });
    assert.equal(response.status, 200, await response.text());
    assert.equal((await thaw.family()).length, 1);
    thaw.kill('SIGTERM');
    await assertUsedDriver(machine, await thaw.ended);
  });

  await context.test('thaw predict --gpus 1 fails if TensorFlow does not find the selected GPU', async () => {
    const machine = { cwd, ...(await nullGpu(cwd, { NULL_GPU_COUNT: '0', CUDA_VISIBLE_DEVICES: '7' })) };
    const { status, stderr } = await runThaw(['predict', 'out', 'images', '--gpus', '1'], machine);
    assert.notEqual(status, 0);
    assert.match(stderr, /\[EngineUnavailable\] TensorFlow sees no GPU.*--gpus 0/s);
  });
});

test('thaw generate runs a chat model on the GPU', async (context) => {
  const cwd = await trained(context, 'chat');
  const { stdout } = await runOnDriver(cwd, 'generate', 'out', 'hello', '--tokens', '3', '--json');
  assert.equal(typeof JSON.parse(stdout).text, 'string');
});
