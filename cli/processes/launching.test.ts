// Tests the launcher's communication with the processes of a run, which are fakes.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { userName } from '@thaw/common/network/broker-config.ts';
import { availableMemory } from '@thaw/common/system/available-memory.ts';
import { writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { ensureComponents } from '@thaw/terminal/command/ensure-components.ts';
import { programsOnPath } from '../../packages/setup/testing/shell-programs.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { goldenFile } from '../../test/support/golden.ts';
import type { Child } from './child.ts';
import { withLargePages } from './large-pages.ts';
import { type LocalRunOptions, startLocalRun, stopInOrder } from './local-run.ts';
import { mockMachine } from './testing/mock-machine.ts';
import { type FakeRunProcess, fakeBrokerPort, fakeRunProcesses } from './testing/run-processes.ts';

const golden = goldenFile(import.meta.url);

/** A coordinator that gets ready once it knows its broker. */
async function getReady(coordinator: FakeRunProcess): Promise<void> {
  for (const said of [{ fetching: 'a model' }, { cutting: 'texts' }, { warning: 'few samples' }, { claimed: true }]) {
    coordinator.send(said);
  }
  const { natsUrls } = await coordinator.receive();
  assert.match((natsUrls as { trainer: string }).trainer, new RegExp(`^nats://.+@127.0.0.1:${fakeBrokerPort}$`));
  coordinator.send({ ready: true, grpcPort: 7100, pageAddress: '127.0.0.1:7103' });
}

async function aLauncher(context: TestContext, changes: Partial<LocalRunOptions> = {}, coordinate = getReady) {
  const machine = await fakeRunProcesses(context, coordinate);
  const out = await temporaryFolder(context);
  await writeFiles('/', { [resultFiles(out).token]: 'secret\n' });
  const said: string[] = [];
  const children: Child[] = [];
  const options: LocalRunOptions = {
    jobFile: 'job.yaml',
    out,
    overwrite: true,
    stagesSince: 5,
    resume: false,
    trainersOverride: undefined,
    set: [],
    trainers: 1,
    threads: 1,
    gpus: 0,
    engine: 'wasm',
    cacheDirectory: '/cache',
    wire: { listen: '127.0.0.1:0', certificates: null, isPlaintextAllowed: false },
    starting: (what) => said.push(what),
    warn: (message) => said.push(`warning: ${message}`),
    stopping: { isRequested: false },
    ...changes,
    env: { ...machine.env, ...changes.env },
  };
  const newest = (name: string) => machine.started.findLast((one) => one.name === name) as FakeRunProcess;
  return { ...machine, out, said, children, newest, start: () => startLocalRun(options, children) };
}

const overridesOf = ({ env }: FakeRunProcess): unknown => JSON.parse(env.THAW_JOB_OVERRIDES ?? '');

test('a local run shuts down its trainers first, then the coordinator, then the message broker', async (context) => {
  const { start, said, children, stopped } = await aLauncher(context);
  const { address, pageAddress, access } = await start();
  assert.deepEqual([address, pageAddress, access.token], ['127.0.0.1:7100', '127.0.0.1:7103', 'secret']);
  golden('startup steps', said);
  await stopInOrder(children.toReversed(), 0);
  assert.deepEqual(stopped, ['trainer-0', 'coordinator', 'nats-server']);
});

test('a restarted coordinator listens on the same addresses as before', async (context) => {
  const pause = { stage: 1, epochs: 3 };
  const { start, newest } = await aLauncher(context, { trainersOverride: 2, set: ['train.seed=2'], pause });
  const run = await start();
  const first = newest('coordinator');
  const kept = { trainers: 2, fresh: 5, pause };
  assert.deepEqual(overridesOf(first), { ...kept, overwrite: true, resume: false, set: ['train.seed=2'] });
  assert.deepEqual([first.env.THAW_JOB_FILE, first.env.THAW_INSECURE_PLAINTEXT], ['job.yaml', '']);
  const { child, ready } = await run.startCoordinator();
  await ready;
  const second = newest('coordinator');
  assert.deepEqual(overridesOf(second), { ...kept, takeOver: true });
  const { THAW_JOB_FILE, THAW_LISTEN, THAW_PAGE_LISTEN } = second.env;
  assert.deepEqual([THAW_JOB_FILE, THAW_LISTEN, THAW_PAGE_LISTEN], ['', '127.0.0.1:7100', '127.0.0.1:7103']);
  assert.equal(run.jobEnd(), null);
  second.send({ ended: { phase: 'Succeeded', failure: null } });
  second.end(0);
  await child.exited;
  assert.equal(run.jobEnd()?.phase, 'Succeeded');
});

test('a restarted broker keeps its port and passwords', async (context) => {
  const { start, out } = await aLauncher(context);
  const read = (name: string) => readFile(path.join(resultFiles(out).broker, name), 'utf8');
  const run = await start();
  const { trainer } = JSON.parse(await read('passwords.json'));
  assert.ok(!(await read('nats.conf')).includes(`${fakeBrokerPort}`));
  await run.startBroker();
  const config = await read('nats.conf');
  assert.ok(config.includes(`${fakeBrokerPort}`) && config.includes(trainer), config);
});

test("the launcher spawns a trainer process in advance and uses it for the trainer's first start only", async (context) => {
  const { start, started, newest, children, out } = await aLauncher(context, { engine: 'tensorflow', threads: 3 });
  const run = await start();
  const copied = context.mock.method(children[1] as Child, 'copyStderr');
  const trainers = () => started.map(({ name }) => name).filter((name) => name.startsWith('trainer-'));
  run.startTrainer('trainer-0');
  assert.deepEqual(trainers(), ['trainer-0']);
  assert.deepEqual(await newest('trainer-0').receive(), { THAW_COORDINATOR: '127.0.0.1:7100', THAW_TOKEN: 'secret' });
  assert.deepEqual(copied.mock.calls[0]?.arguments, [path.join(resultFiles(out).logs, 'trainer-0.stderr.log')]);
  for (const name of ['trainer-0', 'trainer-3']) run.startTrainer(name);
  assert.deepEqual(trainers(), ['trainer-0', 'trainer-0', 'trainer-3']);
  const [first, fourth] = [newest('trainer-0').env, newest('trainer-3').env];
  assert.deepEqual(
    [first.THAW_THREADS_AHEAD, Number(first.THAW_FEATURE_BYTES), Number(fourth.THAW_FEATURE_BYTES)],
    ['3', Math.floor(0.4 * availableMemory()), Math.floor((0.4 * availableMemory()) / 4)],
  );
});

/** Asserts these variables of a process, whatever others it has. */
function assertVariables({ env }: FakeRunProcess, expected: NodeJS.ProcessEnv): void {
  assert.deepEqual(Object.fromEntries(Object.keys(expected).map((name) => [name, env[name]])), expected);
}

test('the coordinator and trainers receive their cache and log paths through environment variables', async (context) => {
  mockMachine(context, { processors: 7 });
  const env = { THAW_METRICS_LISTEN: '127.0.0.1:9400', THAW_FEATURE_BYTES: '1000' };
  const { start, out, newest, started } = await aLauncher(context, { threads: 2, trainers: 4, finish: true, env });
  await writeJobMarker(out, { uid: '01JOB', name: 'tiny', jobDigest: 'sha256:0', pid: null, state: 'Running' });
  await start();
  const { logs, broker } = resultFiles(out);
  assert.deepEqual(
    started.map(({ name }) => name),
    ['coordinator', 'trainer-0', 'trainer-1', 'trainer-2', 'nats-server'],
  );
  assertVariables(newest('coordinator'), {
    THAW_OUT: out,
    THAW_CACHE: '/cache',
    THAW_LOG_FILE: path.join(logs, 'coordinator.jsonl'),
    THAW_TRAINER_PLACES: '3',
    THAW_LISTEN: '127.0.0.1:0',
    THAW_CERTS: '',
  });
  assert.deepEqual(overridesOf(newest('coordinator')), { overwrite: true, fresh: 5, resume: false, finish: true });
  assertVariables(newest('trainer-1'), {
    THAW_CACHE: '/cache',
    THAW_LOG_FILE: path.join(logs, 'trainer-1.jsonl'),
    THAW_FEATURE_BYTES: '1000',
    THAW_METRICS_LISTEN: '127.0.0.1:9402',
    THAW_THREADS_AHEAD: '',
    CUDA_VISIBLE_DEVICES: undefined,
  });
  assert.ok((await readFile(path.join(broker, 'nats.conf'), 'utf8')).includes(userName('01JOB', 'trainer')));
});

test('each GPU trainer gets a single GPU from CUDA_VISIBLE_DEVICES', async (context) => {
  const env = { CUDA_VISIBLE_DEVICES: '5,3,1,0,2' };
  const { start, newest } = await aLauncher(context, { engine: 'tensorflow', gpus: 1, trainers: 2, env });
  await start();
  assertVariables(newest('coordinator'), { THAW_TRAINER_PLACES: '5' });
  assertVariables(newest('trainer-1'), { CUDA_VISIBLE_DEVICES: '3', THAW_THREADS_AHEAD: '' });
});

test('the TLS certificates are passed to the trainers and to a restarted coordinator', async (context) => {
  const certificates = await folderWith(context, { 'ca.pem': 'a', 'operator.pem': 'b', 'operator-key.pem': 'c' });
  const wire = { listen: '0.0.0.0:0', certificates, isPlaintextAllowed: true };
  const { start, newest } = await aLauncher(
    context,
    { wire, env: { THAW_PAGE_LISTEN: '0.0.0.0:0' } },
    async ({ send: say }) => say({ claimed: true, ready: true, grpcPort: 7100, pageAddress: '127.0.0.1:7103' }),
  );
  const run = await start();
  assert.deepEqual([run.address, run.access.certificates], ['127.0.0.1:7100', { ca: 'a', cert: 'b', key: 'c' }]);
  await (await run.startCoordinator()).ready;
  assertVariables(newest('coordinator'), {
    THAW_CERTS: certificates,
    THAW_INSECURE_PLAINTEXT: '1',
    THAW_LISTEN: '0.0.0.0:7100',
    THAW_PAGE_LISTEN: '0.0.0.0:7103',
  });
  assertVariables(newest('trainer-0'), { THAW_CERTS: certificates });
});

test('the launcher spawns a new trainer process if the one it spawned in advance has already exited', async (context) => {
  const { start, newest, children } = await aLauncher(context);
  const run = await start();
  newest('trainer-0').end(1);
  await children.find(({ name }) => name === 'trainer-0')?.exited;
  assert.equal(run.startTrainer('trainer-0').exit, null);
});

test('a job fails if its coordinator is restarted and cannot start up again', async (context) => {
  const { start } = await aLauncher(context, {}, async (coordinator) =>
    coordinator.env.THAW_JOB_FILE
      ? getReady(coordinator)
      : coordinator.send({ ready: false, code: 'DataInvalid', message: 'the data has changed' }),
  );
  const run = await start();
  await assert.rejects((await run.startCoordinator()).ready, { code: 'DataInvalid' });
  const { phase, failure } = run.jobEnd() ?? {};
  assert.deepEqual([phase, failure?.code, failure?.message], ['Failed', 'DataInvalid', 'the data has changed']);
});

const failures: readonly (readonly [string, (coordinator: FakeRunProcess) => void, object])[] = [
  [
    'refuses the job',
    ({ send: say }) => say({ ready: false, code: 'DataInvalid', message: 'no samples' }),
    { code: 'DataInvalid', message: 'no samples' },
  ],
  [
    'exits without a message',
    ({ end }) => end(3),
    { code: 'CoordinatorLost', message: /^the coordinator exited with code 3 before it was ready/ },
  ],
];

for (const [what, fail, error] of failures) {
  test(`a run fails without starting the message broker if the coordinator ${what}`, async (context) => {
    const { start, newest } = await aLauncher(context, {}, async (coordinator) => fail(coordinator));
    await assert.rejects(start(), error);
    assert.equal(newest('nats-server'), undefined);
  });
}

test('the launcher starts no process after the user has asked to stop', async (context) => {
  const { start, started } = await aLauncher(context, { stopping: { isRequested: true } });
  await assert.rejects(start(), { code: 'Cancelled', message: 'asked to stop before coordinator was started' });
  assert.deepEqual(started, []);
});

test('a failed ffmpeg download is reported as a SetupMissing error', async (context) => {
  const { folder } = await programsOnPath(context, { python3: 'exit 1' });
  const said: string[] = [];
  const needing = ensureComponents(['ffmpeg'], { THAW_CACHE: folder }, (what) => said.push(what));
  await assert.rejects(needing, { code: 'SetupMissing', message: /imageio-ffmpeg/ });
  assert.match(said.join('\n'), /^downloading ffmpeg \(68 MB\).*$/);
});

test('a command-line option of the run (--finish) is passed again to a restarted coordinator', async (context) => {
  const { start, newest } = await aLauncher(context, { finish: true, env: { MALLOC_ARENA_MAX: '4' } });
  await (await (await start()).startCoordinator()).ready;
  assert.deepEqual(overridesOf(newest('coordinator')), { fresh: 5, finish: true, takeOver: true });
  assertVariables(newest('coordinator'), { MALLOC_ARENA_MAX: '4' });
  assertVariables(newest('trainer-0'), withLargePages({}));
});

test('the memory budget for cached features is split evenly among the local trainers', async (context) => {
  mockMachine(context, { processors: 2, memoryBytes: 1e9 });
  const { start, newest } = await aLauncher(context, { trainers: 2 });
  await start();
  for (const name of ['trainer-0', 'trainer-1']) assertVariables(newest(name), { THAW_FEATURE_BYTES: '200000000' });
});
