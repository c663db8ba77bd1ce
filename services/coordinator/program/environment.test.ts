import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { hubEnvironment } from '@thaw/common/environment/hub-environment.ts';
import { withIpv4Fallback } from '@thaw/common/environment/ipv4-fallback.ts';
import { mlflowEnvironment } from '@thaw/common/environment/mlflow-environment.ts';
import { s3Environment } from '@thaw/common/environment/s3-environment.ts';
import { readEnvironment } from './environment.ts';

const least = { THAW_JOB_FILE: '/jobs/a.yaml', THAW_OUT: '/out', THAW_NATS_URL: 'nats://a', XDG_CACHE_HOME: '/xdg' };
const all = {
  THAW_JOB_FILE: 'a.yaml',
  THAW_OUT: 'out',
  THAW_SOURCES: 'sources',
  THAW_CERTS: 'certs',
  THAW_CACHE: '/cache',
  THAW_NATS_URL: 'nats://a',
  THAW_TRAINERS_NATS_URL: 'nats://b',
  THAW_JOB_OVERRIDES: '{"trainers":3}',
  THAW_LOG_FILE: 'log.jsonl',
  THAW_LOG_LEVEL: 'warn',
  THAW_STAGE_BYTES: '0',
  THAW_TRAINER_PLACES: '10',
  THAW_LISTEN: '[::]:1',
  THAW_METRICS_LISTEN: 'b:2',
  THAW_VIEW_LISTEN: 'c:3',
  THAW_PAGE_LISTEN: 'd:4',
  THAW_INSECURE_PLAINTEXT: '1',
  THAW_REPLACED: '1',
  THAW_JOB_UID: 'uid',
  THAW_TOKEN: ' token\n',
  AWS_REGION: 'north',
  HF_TOKEN: 'hub',
  MLFLOW_TRACKING_URI: '/mlruns',
};
const read = (env: NodeJS.ProcessEnv) => readEnvironment({ ...least, ...env });

test('a coordinator without environment settings uses loopback addresses and a 10 GiB stage cache', () => {
  assert.deepEqual(read({}), {
    jobFile: '/jobs/a.yaml',
    out: '/out',
    sources: null,
    certificates: null,
    cacheDirectory: '/xdg/thaw',
    launched: false,
    natsUrls: { coordinator: 'nats://a', trainer: 'nats://a' },
    overrides: {},

    logFile: undefined,
    logLevel: undefined,
    stageBytes: 10 * 2 ** 30,
    useAllTrainers: false,
    trainerSlots: undefined,
    listen: '127.0.0.1:0',
    metricsListen: '127.0.0.1:0',
    viewListen: null,
    pageListen: '127.0.0.1:0',
    isPlaintextAllowed: false,
    isReplaced: false,
    uid: null,
    token: null,
    s3: s3Environment(least),
    hub: hubEnvironment({ XDG_CACHE_HOME: '/xdg' }),
    mlflow: null,
  });
});

test('readEnvironment parses every supported variable and makes relative paths absolute', () => {
  assert.deepEqual(readEnvironment(all), {
    jobFile: path.resolve('a.yaml'),
    out: path.resolve('out'),
    sources: path.resolve('sources'),
    certificates: path.resolve('certs'),
    cacheDirectory: '/cache',
    launched: false,
    natsUrls: { coordinator: 'nats://a', trainer: 'nats://b' },
    overrides: { trainers: 3 },
    logFile: 'log.jsonl',
    logLevel: 'warn',
    stageBytes: 0,
    useAllTrainers: false,
    trainerSlots: 10,
    listen: withIpv4Fallback('[::]:1'),
    metricsListen: 'b:2',
    viewListen: 'c:3',
    pageListen: 'd:4',
    isPlaintextAllowed: true,
    isReplaced: true,
    uid: 'uid',
    token: 'token',
    s3: s3Environment(all),
    hub: hubEnvironment(all),
    mlflow: mlflowEnvironment(all),
  });
});

test('empty environment variables are ignored, and only the value "1" turns on a boolean variable', () => {
  const empty = Object.fromEntries(Object.keys(all).map((name) => [name, '']));
  const switches = { THAW_LAUNCHED: 'true', THAW_REPLACED: '0', THAW_INSECURE_PLAINTEXT: 'yes' };
  const env = { ...empty, ...least, ...switches, THAW_LOG_FILE: undefined, THAW_TOKEN: ' \n' };
  assert.deepEqual(readEnvironment(env), { ...read({}), s3: s3Environment(env) });
});

test('a coordinator that was started by a launcher process ignores THAW_NATS_URL', () => {
  for (const THAW_NATS_URL of [undefined, 'nats://a']) {
    const { launched, natsUrls } = read({ THAW_LAUNCHED: '1', THAW_NATS_URL });
    assert.deepEqual({ launched, natsUrls }, { launched: true, natsUrls: null });
  }
});

test('the job file is optional for a run that is resumed or taken over', () => {
  for (const THAW_JOB_OVERRIDES of ['{"resume":true}', '{"takeOver":true}']) {
    const files = ['', '/b.yaml'].map((THAW_JOB_FILE) => read({ THAW_JOB_OVERRIDES, THAW_JOB_FILE }).jobFile);
    assert.deepEqual(files, [null, '/b.yaml']);
  }
});

test('the job ID and the number of available trainer slots are read from environment variables', () => {
  const { uid, trainerSlots } = read({ THAW_JOB_UID: 'uid', THAW_TRAINER_PLACES: '1' });
  assert.deepEqual({ uid, trainerSlots }, { uid: 'uid', trainerSlots: 1 });
});

test('a missing or invalid environment variable is rejected, and the error names it', () => {
  const places = ['0', '01', '-1', '1.5', '2 ', 'two'].map(
    (text) => [{ THAW_TRAINER_PLACES: text }, new RegExp(`^THAW_TRAINER_PLACES: .*"${text}"`)] as const,
  );
  for (const [env, message] of [
    [{ THAW_JOB_FILE: '' }, /^THAW_JOB_FILE is not set/],
    [{ THAW_OUT: undefined }, /^THAW_OUT is not set/],
    [{ THAW_NATS_URL: '' }, /^THAW_NATS_URL is not set/],
    [{ THAW_REPLACED: '1' }, /^THAW_JOB_UID is not set.*THAW_REPLACED/],
    [{ THAW_STAGE_BYTES: '1Gi' }, /^THAW_STAGE_BYTES: .*"1Gi"/],
    [{ THAW_LOG_LEVEL: 'loud' }, /^THAW_LOG_LEVEL: found "loud"/],
    [{ THAW_METRICS_LISTEN: '9400' }, /^THAW_METRICS_LISTEN: found "9400"/],
    [{ THAW_PAGE_LISTEN: '7003' }, /^THAW_PAGE_LISTEN: found "7003"/],
    ...places,
  ] as const) {
    assert.throws(() => read(env), { code: 'SettingInvalid', message });
  }
});
