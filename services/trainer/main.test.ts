import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { compiledProgram } from '../../test/support/compiled-program.ts';

const program = await compiledProgram('trainer');

function startWith(env: NodeJS.ProcessEnv) {
  return spawnSync(process.execPath, [program], {
    env: { PATH: process.env.PATH, HOME: process.env.HOME, ...env },
    encoding: 'utf8',
  });
}

const refused = [
  { env: {}, said: /THAW_COORDINATOR is not set; expected the host:port/ },
  {
    env: { THAW_COORDINATOR: '127.0.0.1:1', THAW_METRICS_LISTEN: '9400' },
    said: /THAW_METRICS_LISTEN: found "9400"; expected host:port/,
  },
  {
    env: { THAW_COORDINATOR: '127.0.0.1:1', THAW_METRICS_LISTEN: '192.0.2.1:9400' },
    said: /error \[SetupMissing\] cannot serve metrics on 192\.0\.2\.1:9400/,
  },
  ...['abc', '1e9', '-1', '12 MB', '9007199254740993'].map((bytes) => ({
    env: { THAW_COORDINATOR: '127.0.0.1:1', THAW_FEATURE_BYTES: bytes },
    said: new RegExp(`THAW_FEATURE_BYTES: found "${bytes}"; expected a whole number of bytes, 0 or more`),
  })),
];

for (const { env, said } of refused) {
  test(`a trainer does not start with ${JSON.stringify(env)}`, () => {
    const { status, stderr } = startWith(env);
    assert.equal(status, 1, stderr);
    assert.match(stderr, said);
  });
}

test('a trainer whose launcher goes before it has named the coordinator ends without a word', () => {
  const { status, stderr } = startWith({ THAW_LAUNCHED: '1' });
  assert.deepEqual([status, stderr], [143, '']);
});
