import assert from 'node:assert/strict';
import { test } from 'node:test';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { commsOptions } from './comms-options.ts';
import { readEnvironment } from './environment.ts';

const read = (env: NodeJS.ProcessEnv) => readEnvironment({ THAW_COORDINATOR: 'a:1', ...env });

test('a trainer detects from its environment whether it was started automatically or by hand', async () => {
  for (const [env, launched] of [
    [{}, false],
    [{ THAW_LAUNCHED: '1' }, true],
    [{ THAW_REPLACED: '1' }, true],
  ] as const) {
    const mesh = { ...read(env).mesh, isPlaintextAllowed: false, env };
    assert.deepEqual(await commsOptions(read(env), 'ab', env), { ...read(env), mesh, launched, incarnation: 'ab' });
  }
});

test('a trainer listens on 0.0.0.0 only with TLS certificates or THAW_INSECURE_PLAINTEXT=1', async (context) => {
  const certificatesWith = async (env: NodeJS.ProcessEnv) =>
    (await commsOptions(read({ THAW_TRAINER_LISTEN: '0.0.0.0:0', ...env }), 'ab')).certificates;
  await assert.rejects(certificatesWith({}), { code: 'AccessDenied' });
  assert.equal(await certificatesWith({ THAW_INSECURE_PLAINTEXT: '1' }), null);
  const folder = await folderWith(context, { 'ca.pem': 'ca', 'trainer.pem': 'cert', 'trainer-key.pem': 'key' });
  assert.deepEqual(await certificatesWith({ THAW_CERTS: folder }), { ca: 'ca', cert: 'cert', key: 'key' });
});
