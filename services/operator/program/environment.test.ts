import assert from 'node:assert/strict';
import os from 'node:os';
import { test } from 'node:test';
import { readEnvironment } from './environment.ts';

test('by default an operator serves all namespaces, and is named after its host and process', () => {
  const workspace = { storageClass: undefined, workspaceSize: undefined, workspaceAccess: undefined };
  for (const empty of [
    {},
    { THAW_POD_NAME: '', THAW_ONLY_NAMESPACE: '', THAW_METRICS_LISTEN: '', THAW_LOG_LEVEL: '' },
  ]) {
    assert.deepEqual(readEnvironment({ THAW_NAMESPACE: 'ops', ...empty }), {
      settings: { namespace: 'ops', given: { image: undefined, trainerImage: undefined, ...workspace } },
      namespaces: null,
      identity: `${os.hostname()}-${process.pid}`,
      metrics: '127.0.0.1:0',
      logLevel: undefined,
    });
  }
});

test('the operator reads each of its environment variables into its configuration', () => {
  const env = {
    THAW_NAMESPACE: 'ops',
    THAW_IMAGE: 'a:1',
    THAW_TRAINER_IMAGE: 'b:2',
    THAW_STORAGE_CLASS: 'fast',
    THAW_WORKSPACE_SIZE: '3Gi',
    THAW_WORKSPACE_ACCESS: 'ReadWriteMany',
    THAW_ONLY_NAMESPACE: 'lab, team',
    THAW_POD_NAME: 'pod',
    THAW_METRICS_LISTEN: 'c:4',
    THAW_LOG_LEVEL: 'error',
  };
  const workspace = { storageClass: 'fast', workspaceSize: '3Gi', workspaceAccess: 'ReadWriteMany' };
  assert.deepEqual(readEnvironment(env), {
    settings: { namespace: 'ops', given: { image: 'a:1', trainerImage: 'b:2', ...workspace } },
    namespaces: ['lab', 'team'],
    identity: 'pod',
    metrics: 'c:4',
    logLevel: 'error',
  });
});

test('a missing or invalid operator environment variable causes an error that names the variable', () => {
  for (const [env, message] of [
    [{ THAW_NAMESPACE: '' }, 'THAW_NAMESPACE is not set; expected the namespace of this operator'],
    [{ THAW_METRICS_LISTEN: '9400' }, /^THAW_METRICS_LISTEN: found "9400"/],
    [{ THAW_LOG_LEVEL: 'loud' }, /^THAW_LOG_LEVEL: found "loud"/],
  ] as const) {
    assert.throws(() => readEnvironment({ THAW_NAMESPACE: 'ops', ...env }), { code: 'SettingInvalid', message });
  }
});
