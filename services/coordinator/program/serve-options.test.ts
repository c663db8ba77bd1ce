import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { fakeProcess } from '@thaw/common/testing/fake-process.ts';
import { writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import type { ServeOptions } from '../serve-job.ts';
import { readEnvironment } from './environment.ts';
import { serveOptions } from './serve-options.ts';

const onCluster = { THAW_REPLACED: '1', THAW_JOB_UID: 'uid' };
const overriding = (overrides: object) => ({ THAW_JOB_OVERRIDES: JSON.stringify(overrides) });

/** A coordinator that was started in the folder `here`, with a job file below it. */
async function aCoordinator(context: TestContext) {
  const root = await temporaryFolder(context);
  const at = (name: string): string => path.join(root, name);
  await writeFiles(root, { 'here/jobs/a.yaml': 'a', 'here/..data/b.yaml': 'b', 'c.yaml': 'c' });
  const played = fakeProcess({ cwd: () => at('here') });
  const least = { THAW_JOB_FILE: at('here/jobs/a.yaml'), THAW_OUT: at('out'), THAW_NATS_URL: 'nats://a' };
  const optionsWith = (env: NodeJS.ProcessEnv = {}) => serveOptions(played.own, readEnvironment({ ...least, ...env }));
  const ways = { stop: (why: string) => played.note('stop', why), cancel: (why: string) => played.note('cancel', why) };
  return { ...played, root, at, least, optionsWith, ways };
}

function choicesOf(options: Omit<ServeOptions, 'metrics'>) {
  const { overwrite, stagesSince, resume, takeOver, pause, finish, allowEngineChange, brokerMilliseconds } = options;
  return { overwrite, stagesSince, resume, takeOver, pause, finish, allowEngineChange, brokerMilliseconds };
}

const noChoices = {
  overwrite: false,
  stagesSince: 0,
  resume: false,
  takeOver: false,
  pause: undefined,
  finish: undefined,
  allowEngineChange: undefined,
  brokerMilliseconds: undefined,
};

test("the coordinator's options come from the environment variables and the job file", async (context) => {
  const { at, least, optionsWith } = await aCoordinator(context);
  const { jobFile, logFile, logLevel, certificates, ...passed } = readEnvironment(least);
  const { runToken, coordinatorId, ...options } = await optionsWith();
  const values = Object.fromEntries(Object.entries(options).filter(([, value]) => typeof value !== 'function'));
  const { brokerMilliseconds, ...choices } = noChoices;
  const given = { jobText: 'a', fileName: 'jobs/a.yaml', baseDir: at('here/jobs') };
  assert.deepEqual(values, { ...passed, ...choices, secured: null, given });
  assert.match(`${runToken} ${coordinatorId}`, /^([\da-f]{16}) (?!\1)[\da-f]{16}$/);
  assert.match(options.newUid(), /^[\dA-Z]{26}$/);
});

test('THAW_JOB_OVERRIDES sets coordinator options such as resume, overwrite and finish', async (context) => {
  const { optionsWith } = await aCoordinator(context);
  const pause = { stage: 1, epochs: 2 };
  const flags = ['overwrite', 'resume', 'takeOver', 'finish', 'allowEngineChange'].map((name) => ({ [name]: true }));
  for (const one of [...flags, { pause }]) {
    assert.deepEqual(choicesOf(await optionsWith(overriding(one))), { ...noChoices, ...one });
  }
  const since = async (fresh: boolean | number) => (await optionsWith(overriding({ fresh }))).stagesSince;
  context.mock.method(Date, 'now', () => 99);
  assert.deepEqual([await since(false), await since(12), await since(true)], [0, 12, 99]);
});

test('the job file name is relative if the file is below the working directory, and absolute otherwise', async (context) => {
  const { at, root, optionsWith } = await aCoordinator(context);
  const given = async (env: NodeJS.ProcessEnv) => (await optionsWith(env)).given;
  assert.deepEqual(await given({ THAW_JOB_FILE: at('c.yaml') }), {
    jobText: 'c',
    fileName: at('c.yaml'),
    baseDir: root,
  });
  assert.deepEqual(
    await given({ THAW_JOB_FILE: at('here/..data/b.yaml'), THAW_SOURCES: '/sources', ...overriding({ set: ['a=1'] }) }),
    { jobText: 'b', fileName: '..data/b.yaml', baseDir: '/sources', set: ['a=1'] },
  );
  assert.equal(await given({ THAW_JOB_FILE: '', ...overriding({ resume: true }) }), null);
  await assert.rejects(given({ THAW_JOB_FILE: at('none.yaml') }), {
    code: 'SourceNotFound',
    message: /^cannot read the job file \/.*\/none\.yaml: Error: ENOENT/,
  });
});

test('the coordinator listens on a non-loopback address only with TLS certificates or an explicit opt-out', async (context) => {
  const { root, optionsWith } = await aCoordinator(context);
  const open = { THAW_LISTEN: '0.0.0.0:0' };
  await assert.rejects(optionsWith(open), { code: 'AccessDenied' });
  assert.equal((await optionsWith({ ...open, THAW_INSECURE_PLAINTEXT: '1' })).secured, null);
  await writeFiles(root, { 'ca.pem': 'ca', 'coordinator.pem': 'cert', 'coordinator-key.pem': 'key' });
  const { secured } = await optionsWith({ ...open, THAW_CERTS: root });
  assert.deepEqual(secured, { folder: root, certificates: { ca: 'ca', cert: 'cert', key: 'key' } });
});

test('the coordinator reports progress on stdout, and stops the job on a signal', async (context) => {
  const { own, stdin, optionsWith, ways, happened } = await aCoordinator(context);
  const options = await optionsWith();
  options.fetching?.('a model');
  options.cutting?.('half');
  options.warn?.('slow');
  assert.deepEqual(await options.openNats(), { coordinator: 'nats://a', trainer: 'nats://a' });
  const announcement = { grpcPort: 1, metricsPort: 2, metricsAddress: 'a:2', pageAddress: null, uid: 'uid' };
  options.ready(announcement);
  const lines = [
    { fetching: 'a model' },
    { cutting: 'half' },
    { warning: 'slow' },
    { claimed: true },
    { ready: true, ...announcement },
  ];
  assert.deepEqual(
    await happened(),
    lines.map((line) => ['stdout', `${JSON.stringify(line)}\n`]),
  );
  options.onShutdownHandle(ways);
  stdin.end();
  own.emit('SIGINT');
  assert.deepEqual(await happened(), [['stop', 'SIGINT']]);
});

test('a coordinator gets the broker URLs from the process that launched it, and cancels the job if that exits', async (context) => {
  const { stdin, optionsWith, ways, happened } = await aCoordinator(context);
  const options = await optionsWith({ THAW_LAUNCHED: '1' });
  options.onShutdownHandle(ways);
  const opened = options.openNats();
  assert.deepEqual(await happened(), [['stdout', '{"claimed":true}\n']]);
  stdin.end('{"natsUrls":{"coordinator":"b","trainer":"c"}}\n');
  assert.deepEqual(await opened, { coordinator: 'b', trainer: 'c' });
  assertMatches(await happened(), [['cancel', /launcher/]]);
});

test('on a cluster, SIGTERM to the coordinator does not stop the job', async (context) => {
  const { own, optionsWith, ways, note, happened } = await aCoordinator(context);
  const options = await optionsWith(onCluster);
  assert.deepEqual(choicesOf(options), { ...noChoices, overwrite: true, brokerMilliseconds: 600_000 });
  assert.equal(options.newUid(), 'uid');
  assert.ok(options.dismissed);
  void options.dismissed.then(() => note('dismissed'));
  options.onShutdownHandle(ways);
  own.emit('SIGTERM');
  assert.deepEqual(await happened(), []);
});

test('the takeOver option is enabled automatically for an already started job on a cluster, but not locally', async (context) => {
  const { at, root, optionsWith } = await aCoordinator(context);
  await writeFiles(root, { [path.relative(root, resultFiles(at('out')).givenJob)]: '{}' });
  await writeJobMarker(at('out'), { uid: 'uid' } as never);
  assert.equal((await optionsWith({ THAW_JOB_UID: 'uid' })).takeOver, false);
  assert.equal((await optionsWith(onCluster)).takeOver, true);
});

test('the coordinator copies its log to the output folder on a cluster, but not in a local run', async (context) => {
  const { at, optionsWith } = await aCoordinator(context);
  for (const [place, env] of Object.entries({ machine: {}, cluster: onCluster })) {
    const log = (await optionsWith({ ...env, THAW_LOG_FILE: at('log'), THAW_LOG_LEVEL: 'warn' })).openLog();
    log.info('unseen');
    log.warn(place);
  }
  const linesOf = async (file: string) =>
    (await readFile(file, 'utf8'))
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
      .map(({ name, msg }) => `${name} ${msg}`);
  assert.deepEqual(await linesOf(at('log')), ['coordinator machine', 'coordinator cluster']);
  assert.deepEqual(await linesOf(path.join(resultFiles(at('out')).logs, 'coordinator.jsonl')), ['coordinator cluster']);
});
