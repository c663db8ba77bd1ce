import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { checkEngines } from '@thaw/cli/doctor/engine-checks.ts';
import { videoBlocks, withFallback } from '@thaw/cli/doctor/self-test/check-compilation.ts';
import type { WorkloadCheck } from '@thaw/cli/doctor/self-test/check-workload.ts';
import { reportName, type SelfTestOptions, selfTest } from '@thaw/cli/doctor/self-test/self-test.ts';
import { cnn, transformer } from '@thaw/cli/doctor/self-test/workloads.ts';
import { capturedWorld } from '@thaw/cli/testing/captured-world.ts';
import { compiledProgram } from '../support/compiled-program.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { ownCache } from '../support/own-cache.ts';
import { nullGpu } from './null-gpu.ts';

/** Runs the self-test, and asserts that it leaves nothing in the cache and only the report in the working folder. */
async function runSelfTest(context: TestContext, env: NodeJS.ProcessEnv, options: Partial<SelfTestOptions>) {
  const cwd = await temporaryFolder(context);
  const cacheDirectory = env.THAW_CACHE ?? (await ownCache(await temporaryFolder(context)));
  const cached = await readdir(cacheDirectory);
  const world = capturedWorld({ cwd, cacheDirectory });
  const status = await selfTest(
    { ...world, env: { ...process.env, ...env, THAW_CACHE: cacheDirectory } },
    {
      gpuIds: [],
      json: false,
      blocks: null,
      checkParts: async () => [],
      program: [await compiledProgram('cli')],
      ...options,
    },
  );
  assert.deepEqual([await readdir(cwd), await readdir(cacheDirectory)], [[reportName], cached]);
  const text = await readFile(path.join(cwd, reportName), 'utf8');
  const passed = JSON.parse(text).checks.map(({ ok }: WorkloadCheck) => ok);
  return { status, text, passed, stdout: world.stdoutText() };
}

it('the GPU self-test passes all its checks on a working GPU, simulated by the CPU', async (context) => {
  const { status, text, passed, stdout } = await runSelfTest(context, {}, { workloads: [transformer(16)], json: true });
  assert.deepEqual([status, passed], [0, [true, true, true, true, true]], text);
  assert.equal(stdout, text);
});

it('the GPU self-test fails on GPUs that output only zeros, even though the GPUs agree with each other', async (context) => {
  const gpu = await nullGpu(await temporaryFolder(context), { NULL_GPU_COUNT: '2' });
  const { status, text, passed, stdout } = await runSelfTest(context, gpu.env, {
    gpuIds: ['0', '1'],
    workloads: [cnn(16)],
    checkParts: ({ env }) => checkEngines({ ...env, CUDA_VISIBLE_DEVICES: '0' }),
  });
  assert.deepEqual([status, passed], [1, [false, false, false, false, true]], stdout);
  assert.match(stdout, /float32 vs CPU +relative error.*two GPUs +the trained weights are zero/s);
  assert.doesNotMatch(stdout, /.{81}/);
  for (const part of [/computes wrong results/, /Null GPU.*TF32/, /trainer-1\.jsonl/]) assert.match(text, part);
  const { problems, devices } = await gpu.observed();
  assert.deepEqual([problems, devices], [[], ['0', '1']]);
});

it('the GPU self-test includes the logs of crashed runs, without secrets', async (context) => {
  const program = ['-e', 'console.error("crashed with", process.env.HF_TOKEN); process.exit(3)'];
  const { status, text } = await runSelfTest(context, { HF_TOKEN: 'hf_0123456789' }, { workloads: [cnn(16)], program });
  assert.equal(status, 1);
  assert.match(text, /code 3.*crashed with \[removed\]/s);
});

it('the GPU self-test checks and times the compiled blocks, simulated by the CPU', async (context) => {
  const options = { workloads: [], blocks: videoBlocks({ heads: 1, side: 3 }) };
  const { status, passed, stdout } = await runSelfTest(context, { THAW_TEST_DEVICE_PATH: '1' }, options);
  assert.deepEqual([status, passed], [0, [true, true]], stdout);
  assert.match(stdout, /compiled, bfloat16 +[1-9][\d.,]* ms per clip/);
});

it('the GPU self-test only warns about a mode from which jobs fall back to another compiled one', () => {
  const [passed, failed] = [
    { ok: true, found: '' },
    { ok: false, found: 'SIGABRT' },
  ];
  assert.deepEqual([withFallback(failed, []).ok, withFallback(failed, [failed]).ok], [false, false]);
  const { ok, isWarning, found } = withFallback(failed, [passed]);
  assert.deepEqual([ok, isWarning, found.includes('SIGABRT')], [true, true, true]);
  assert.equal(withFallback(passed, [passed]), passed);
});
