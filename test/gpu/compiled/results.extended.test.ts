// The results of compiled jobs, on the CPU's device path. matrix.gpu.ts has all tasks and model families.

import assert from 'node:assert/strict';
import path from 'node:path';
import { it } from 'node:test';
import { reportIn } from '../../support/determinism.ts';
import { temporaryFolder } from '../../support/fixtures/temporary-folder.ts';
import { ownCache } from '../../support/own-cache.ts';
import { holdAfterOutput } from '../../support/pacing.ts';
import { eventsOf, killAll, startThaw, thawOutput, until } from '../../support/thaw-process.ts';
import { stagedVideoWorkload, writeWorkload } from '../workloads.ts';
import { deviationOf, float32ErrorMax } from './compare-modes.ts';

it("compiled in float32, a video transformer with merged adapters has the results of TensorFlow's own kernels", async (context) => {
  assert.ok((await deviationOf(context, stagedVideoWorkload, 'float32')).error < float32ErrorMax);
});

it('a compiled job has the same weights on one trainer, and on three without a cache and with a resume', async (context) => {
  const cwd = await temporaryFolder(context);
  const { data, train } = stagedVideoWorkload;
  await writeWorkload(cwd, {
    ...stagedVideoWorkload,
    data: { ...data, fields: { ...data.fields, shards: 3 } },
    train: { ...train, schedule: { preset: 'lp-lora', epochs: 3 } },
    trainers: { gpus: 0, compile: true },
  });
  const machine = async (name: string) => ({
    THAW_TEST_DEVICE_PATH: '1',
    THAW_CACHE: await ownCache(path.join(cwd, name)),
  });
  await thawOutput(['run', 'job.yaml', '--out', 'alone'], { cwd, env: await machine('first') });

  const [env, hold] = [await machine('second'), await holdAfterOutput(cwd, '"kind":"epochEvaluated","stage":1')];
  const uncached = ['--trainers', '3', '--set', 'trainers.cache={memory: "0", disk: "0"}'];
  const killed = await startThaw(['run', 'job.yaml', '--out', 'three', '--json', ...uncached], {
    cwd,
    env: { ...env, ...hold.env },
  });
  const isInLora = () => eventsOf(killed.stdout()).some(({ kind, stage }) => kind === 'epochEvaluated' && stage === 1);
  await until(killed, isInLora).finally(() => killAll(killed));
  const resumed = await thawOutput(['run', '--resume', 'three', '--trainers', '2', '--json'], { cwd, env });

  const [alone, three] = [await reportIn(cwd, 'alone'), await reportIn(cwd, 'three')];
  // The LoRA stage may be rolled back, so its states are compared too.
  const digests = ({ stages, weightsDigest }: typeof alone) => [
    weightsDigest,
    stages[1]?.history.map(({ stateDigest }) => stateDigest),
  ];
  assert.deepEqual(digests(three), digests(alone));
  assert.deepEqual(
    [three.compilation?.mode, three.engineClass.compileMode, three.resumes?.times],
    ['bfloat16', 'bfloat16', 1],
  );
  assert.equal(eventsOf(killed.stdout() + resumed).filter(({ kind }) => kind === 'compileChecked').length, 1);
});
