import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { awaitLauncher } from './await-launcher.ts';

const launched = { THAW_LAUNCHED: '1', THAW_NAME: 'early' };
const said = { THAW_COORDINATOR: 'said', THAW_NAME: 'late' };
const line = `${JSON.stringify(said)}\n`;

for (const [what, env, input, expected] of [
  ['started without a launcher does not wait for stdin', { THAW_NAME: 'early' }, line, { THAW_NAME: 'early' }],
  [
    'with THAW_COORDINATOR set does not wait for stdin',
    { ...launched, THAW_COORDINATOR: 'known' },
    line,
    { ...launched, THAW_COORDINATOR: 'known' },
  ],
  [
    'started by a launcher overrides its environment with the first line of stdin',
    launched,
    `${line}{}\n`,
    { THAW_LAUNCHED: '1', ...said },
  ],
  ['whose launcher closes stdin gets no environment', launched, '', null],
] as const) {
  test(`a trainer ${what}`, async () => {
    assert.deepEqual(await awaitLauncher(env, Readable.from([input])), expected);
  });
}
