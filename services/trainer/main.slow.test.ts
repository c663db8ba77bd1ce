import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { compiledProgram } from '../../test/support/compiled-program.ts';
import { serveHttp } from '../../test/support/loopback-server.ts';

const program = await compiledProgram('trainer');

function startWith(env: NodeJS.ProcessEnv) {
  return spawnSync(process.execPath, [program], {
    env: { PATH: process.env.PATH, HOME: process.env.HOME, ...env },
    encoding: 'utf8',
  });
}

test('a trainer does not start with an invalid environment', () => {
  const { status, stderr } = startWith({});
  assert.equal(status, 1, stderr);
  assert.match(stderr, /THAW_COORDINATOR is not set; expected the host:port/);
});

test('a trainer does not start if its metrics port is busy', async (context) => {
  const busy = await serveHttp(context, (_, response) => response.end());
  const { status, stderr } = startWith({ THAW_COORDINATOR: busy, THAW_METRICS_LISTEN: busy });
  assert.equal(status, 1, stderr);
  assert.match(stderr, new RegExp(`error \\[SettingInvalid\\] .*metrics .*${busy}`));
});

test("a trainer exits silently if the launcher dies before sending the coordinator's address", () => {
  const { status, stderr } = startWith({ THAW_LAUNCHED: '1' });
  assert.deepEqual([status, stderr], [143, '']);
});
