import assert from 'node:assert/strict';
import os from 'node:os';
import { test } from 'node:test';
import { withIpv4Fallback } from '@thaw/common/environment/ipv4-fallback.ts';
import { readEnvironment } from './environment.ts';

const least = { THAW_COORDINATOR: 'a:1', XDG_CACHE_HOME: '/xdg' };
const all = {
  THAW_COORDINATOR: 'a:1',
  THAW_TRAINER_LISTEN: '[::]:2',
  THAW_METRICS_LISTEN: 'c:3',
  HTTPS_PROXY: 'd:4',
  THAW_TRAINER_NAME: 'trainer-1',
  THAW_LOG_FILE: 'log.jsonl',
  THAW_LOG_LEVEL: 'debug',
  THAW_CACHE: '/cache',
  THAW_CERTS: 'certs',
  THAW_DATA: 'data',
  THAW_TOKEN: ' token\n',
  THAW_GRACE_SECONDS: '999999',
  THAW_FEATURE_BYTES: '5',
  THAW_DISK_BYTES: '6',
  THAW_TEST_FLIP_BIT: 'trainer-1@40',
  THAW_TEST_RUN: '1',
  THAW_NODE_NAME: 'n',
  THAW_GRADIENT_PORT: '7',
};
const switches = {
  THAW_LAUNCHED: 'launched',
  THAW_GUEST: 'isGuest',
  THAW_REPLACED: 'isReplaced',
  THAW_INSECURE_PLAINTEXT: 'isPlaintextAllowed',
};
const off = { launched: false, isGuest: false, isReplaced: false, isPlaintextAllowed: false };
const direct = { httpProxy: '', httpsProxy: '', noProxy: '', certificateFiles: [] };
const read = (env: NodeJS.ProcessEnv) => readEnvironment({ ...least, ...env });

test('by default a trainer is named after its PID, listens only on loopback and has a 30 s grace period', () => {
  const { featureBytes, node, ...found } = read({});
  assert.ok(node.startsWith(`${os.hostname()}-`));
  assert.deepEqual(found, {
    coordinator: 'a:1',
    listen: '127.0.0.1:0',
    metricsListen: '127.0.0.1:0',
    network: direct,
    name: `trainer-${process.pid}`,
    logFile: undefined,
    logLevel: undefined,
    cacheDirectory: '/xdg/thaw',
    certificates: null,
    dataFolder: null,
    token: null,
    graceSeconds: 30,
    diskBytes: undefined,
    flipBitAfter: null,
    ...off,
    mesh: { port: 0, certificateFolder: null, isWithinNode: false },
  });
});

test('every trainer environment variable is parsed into its setting', () => {
  assert.deepEqual(readEnvironment(all), {
    coordinator: 'a:1',
    listen: withIpv4Fallback('[::]:2'),
    metricsListen: 'c:3',
    network: { ...direct, httpsProxy: 'd:4' },
    name: 'trainer-1',
    logFile: 'log.jsonl',
    logLevel: 'debug',
    cacheDirectory: '/cache',
    certificates: 'certs',
    dataFolder: 'data',
    token: 'token',
    graceSeconds: 999_999,
    featureBytes: 5,
    diskBytes: 6,
    flipBitAfter: 40,
    ...off,
    node: 'n',
    mesh: { port: 7, certificateFolder: 'certs', isWithinNode: true },
  });
});

test('a boolean environment variable is enabled by "1" but not by "true"', () => {
  for (const [name, field] of Object.entries(switches)) {
    assert.deepEqual(read({ [name]: '1' }), { ...read({}), [field]: true });
    assert.deepEqual(read({ [name]: 'true' }), read({}));
  }
});

test('an empty environment variable counts as unset, but 0 is a valid number', () => {
  const empty = Object.fromEntries(Object.keys(all).map((name) => [name, '']));
  const env = { ...empty, ...least, THAW_TRAINER_NAME: undefined, THAW_LOG_FILE: undefined, THAW_TOKEN: ' \n' };
  assert.deepEqual(readEnvironment(env), read({}));
  const zeros = read({ THAW_GRACE_SECONDS: '0', THAW_FEATURE_BYTES: '0', THAW_DISK_BYTES: '0' });
  assert.deepEqual(zeros, { ...read({}), graceSeconds: 0, featureBytes: 0, diskBytes: 0 });
});

test('the feature cache size defaults to a quarter of the memory that the process may use', (context) => {
  let limit = 0;
  context.mock.method(os, 'totalmem', () => 8000);
  context.mock.method(process, 'constrainedMemory', () => limit);
  for (const [given, bytes] of [
    [0, 2000],
    [4000, 1000],
    [2 ** 63, 2000],
  ] as const) {
    limit = given;
    assert.equal(read({}).featureBytes, bytes);
  }
});

test('a missing or invalid trainer environment variable causes an error that names it', () => {
  const seconds = ['1000000', '-1', '1.5', '30s'].map(
    (text) => [{ THAW_GRACE_SECONDS: text }, new RegExp(`^THAW_GRACE_SECONDS: found "${text}"`)] as const,
  );
  for (const [env, message] of [
    [{ THAW_COORDINATOR: '' }, /^THAW_COORDINATOR .*host:port/],
    [{ THAW_FEATURE_BYTES: '1e9' }, /^THAW_FEATURE_BYTES: found "1e9"/],
    [{ THAW_FEATURE_BYTES: '12 MB' }, /^THAW_FEATURE_BYTES: found "12 MB"/],
    [{ THAW_FEATURE_BYTES: '9007199254740993' }, /^THAW_FEATURE_BYTES: found "9007199254740993"/],
    [{ THAW_DISK_BYTES: '-1' }, /^THAW_DISK_BYTES: found "-1"/],
    [{ THAW_LOG_LEVEL: 'loud' }, /^THAW_LOG_LEVEL: found "loud"/],
    [{ THAW_METRICS_LISTEN: '9400' }, /^THAW_METRICS_LISTEN: found "9400"/],
    [{ THAW_GRADIENT_PORT: '65536' }, /^THAW_GRADIENT_PORT: found "65536"/],
    [{ THAW_TEST_FLIP_BIT: 'a@1' }, /^THAW_TEST_FLIP_BIT: found "a@1"/],
    ...seconds,
  ] as const) {
    assert.throws(() => read(env), { code: 'SettingInvalid', message });
  }
});
